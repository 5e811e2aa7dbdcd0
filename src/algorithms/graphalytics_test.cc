// The validation graphs of LDBC Graphalytics. GRAFT_GRAPHALYTICS names a folder with their files (GRAPH.v, GRAPH.e and
// the expected outputs), and with cases.jsonl, which has a line for each case:
//   {"graph": "example-directed", "directed": true, "algorithm": "BFS", "source": 1, "expected":
//   "example-directed-BFS"}
// PR has "damping" and "iterations", CDLP "iterations".

#include <gtest/gtest.h>

#include <cmath>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

#include "algorithms/centrality.h"
#include "algorithms/communities.h"
#include "algorithms/components.h"
#include "algorithms/paths.h"
#include "algorithms/triangles.h"

namespace graft::algorithms {
namespace {

std::string field(const std::string& line, const std::string& key) {
  const size_t begin = line.find_first_not_of(": \"", line.find('"' + key + '"') + key.size() + 2);
  return line.substr(begin, line.find_first_of("\",}", begin) - begin);
}

std::vector<std::vector<double>> numbers_in(const std::string& path) {
  std::vector<std::vector<double>> rows;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    std::vector<double> row;
    for (std::string word; words >> word;) row.push_back(std::stod(word));
    if (!row.empty()) rows.push_back(row);
  }
  return rows;
}

class GraphalyticsCase {
 public:
  GraphalyticsCase(const std::string& folder, std::string line) : line_(std::move(line)) {
    for (const auto& row : numbers_in(folder + field(line_, "graph") + ".v")) ids_.push_back(row[0]);
    std::ranges::sort(ids_);
    edges_.columns.resize(field(line_, "algorithm") == "SSSP" ? 1 : 0);
    for (const auto& row : numbers_in(folder + field(line_, "graph") + ".e")) {
      edges_.sources.push_back(node(row[0]));
      edges_.targets.push_back(node(row[1]));
      for (std::vector<double>& weights : edges_.columns) weights.push_back(row[2]);
    }
  }

  Node node(double id) const { return static_cast<Node>(std::ranges::lower_bound(ids_, id) - ids_.begin()); }

  std::vector<double> run() const {
    const auto nodes = static_cast<Node>(ids_.size());
    const bool directed = field(line_, "directed") == "true";
    const Adjacency lists = from_edges(nodes, edges_, !directed), both = from_edges(nodes, edges_, true);
    const Graph graph = lists.graph();
    const std::string algorithm = field(line_, "algorithm");
    const auto as_ids = [&](const std::vector<Node>& of) {
      return tabulate<double>(nodes, [&](size_t v) { return ids_[of[v]]; });
    };
    Workers workers;
    if (algorithm == "WCC") return as_ids(weak_components(workers, graph));
    if (algorithm == "LCC")
      return directed ? directed_clustering_coefficients(workers, graph)
                      : clustering_coefficients(graph, count_triangles(workers, graph));
    if (algorithm == "CDLP") {
      const PropagationOptions options{.iterations = std::stoi(field(line_, "iterations")), .synchronous = true};
      return as_ids(propagate_labels(workers, both.graph(), both.graph(), all_nodes(nodes), options).labels);
    }
    if (algorithm == "PR") {
      const PageRankOptions options{PageRankOptions::Rule::kProbability, std::stod(field(line_, "damping")),
                                    std::stoi(field(line_, "iterations"))};
      return page_rank(workers, graph, transposed(graph).graph(), options).scores;
    }
    PathTree tree(graph);
    tree.search(node(std::stod(field(line_, "source"))));
    std::vector<double> distances(nodes, algorithm == "BFS" ? 0x1p63 : std::numeric_limits<double>::infinity());
    for (const Node v : tree.settled()) distances[v] = tree.distance(v);
    return distances;
  }

 private:
  const std::string line_;
  std::vector<double> ids_;
  EdgeList edges_;
};

TEST(Graphalytics, AllCasesHaveTheirResults) {
  const char* const variable = std::getenv("GRAFT_GRAPHALYTICS");
  if (variable == nullptr) GTEST_SKIP() << "set GRAFT_GRAPHALYTICS to the folder of the validation graphs";
  const std::string folder = std::string(variable) + "/";
  std::ifstream cases(folder + "cases.jsonl");
  int count = 0;
  for (std::string line; std::getline(cases, line); ++count) {
    const GraphalyticsCase one(folder, line);
    const std::vector<double> actual = one.run();
    const auto expected = numbers_in(folder + field(line, "expected"));
    ASSERT_EQ(actual.size(), expected.size()) << line;
    const std::string algorithm = field(line, "algorithm");
    const double tolerance = algorithm == "PR" || algorithm == "SSSP" ? 1e-4 : algorithm == "LCC" ? 1e-6 : 0;
    std::map<double, double> smallest;  // components may have any names
    for (const auto& row : expected)
      smallest[row[1]] = std::min(row[0], smallest.try_emplace(row[1], row[0]).first->second);
    for (const auto& row : expected) {
      const double want = algorithm == "WCC" ? smallest[row[1]] : row[1], got = actual[one.node(row[0])];
      EXPECT_TRUE(got == want || std::abs(got - want) <= tolerance * (algorithm == "LCC" ? 1 : std::min(got, want)))
          << line << ": node " << row[0] << " has " << got << ", not " << want;
    }
  }
  EXPECT_EQ(count, 24);
}

}  // namespace
}  // namespace graft::algorithms
