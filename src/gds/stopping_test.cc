// TERMINATE and the time limit stop every kernel in the middle of its work.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

// Each reading takes a tick. A statement with a time limit reads the clock whenever it checks its limits.
class TickingClock final : public env::Clock {
 public:
  env::Duration monotonic() const override {
    if (++ticks == terminate_at) terminated->cancel(ErrorCode::kTransactionTerminated);
    return env::Duration(ticks);
  }
  env::Duration wall() const override { return std::chrono::hours(1); }

  mutable int64_t ticks = 0;
  int64_t terminate_at = -1;
  Cancellable* terminated = nullptr;
};

class StoppedKernels : public testing::Test {
 protected:
  static constexpr int64_t kNever = int64_t{1} << 40;
  struct Ending {
    Status status;
    int64_t ticks = 0;
  };

  // A clique and a node that no search reaches. Relationships and vectors far outnumber the nodes, so a kernel that
  // counts only its arrays by node ends before it is stopped.
  Parameters project(const std::string& name, int64_t nodes) {
    const Parameters size{{"nodes", graph::Value::integer(nodes)}};
    const Result<QueryAnswer> ends = database_.run(
        fmt::format(
            "UNWIND range(0, $nodes) AS i CREATE (n:{} {{i: i % 80, v: [k IN range(1, $nodes) | 1.0 * i * k]}}) "
            "WITH collect(n) AS nodes CALL (nodes) {{ UNWIND nodes[1..] AS a UNWIND nodes[1..] AS b "
            "WITH a, b WHERE id(a) < id(b) CREATE (a)-[:R {{w: 1}}]->(b) }} RETURN id(nodes[1]), id(nodes[0])",
            name),
        size);
    EXPECT_TRUE(database_
                    .run(fmt::format(
                        "CALL gds.graph.project('{0}', '{0}', {{R: {{orientation: 'UNDIRECTED'}}, D: {{type: 'R'}}}}, "
                        "{{nodeProperties: ['i', 'v'], relationshipProperties: 'w'}})",
                        name))
                    .ok());
    return {{"graph", graph::Value::string(name)},
            {"made", graph::Value::string(name + "Made")},
            {"source", ends.value().rows[0][0]},
            {"target", ends.value().rows[0][1]},
            size[0]};
  }

  // Up to the first row, so that the checks are the kernel's and not those of the operators above it.
  Ending run(const std::string& text, const Parameters& parameters, int64_t time_limit, int64_t terminate_at) {
    const graph::GraphView view = database_.view();
    const auto prepared = database_.engine().prepare(text, view);
    if (const auto* error = std::get_if<QueryError>(&prepared)) return {Error{error->code, error->message}};
    TickingClock clock;
    ExecutionOptions options = database_.options();
    options.parameters = parameters;
    options.clock = &clock;
    options.random = &random_;
    options.timeout = env::Duration(time_limit);
    options.procedure_context.view = &view;
    const auto execution = database_.engine().start(std::get<0>(prepared), view, nullptr, std::move(options));
    clock.terminated = execution.get();
    clock.terminate_at = terminate_at;
    bool done = false;
    const Result<RowBatch> rows = execution->next(1, &done);
    return {rows.ok() ? Status() : rows.error(), clock.ticks};
  }

  // On the large graph the call is stopped a few checks after it would have ended on the small one.
  void expect_stops(const std::string& name, std::string_view arguments) {
    const std::string text = fmt::format("CALL {}({}) YIELD `{}` AS x RETURN x LIMIT 1", name, arguments,
                                         database_.procedures()->find(name)->outputs.front().name);
    SCOPED_TRACE(text);
    const Ending small = run(text, small_, kNever, kNever);
    ASSERT_TRUE(small.status.ok()) << small.status.error().message;
    ASSERT_TRUE(database_.run("CALL gds.graph.drop($made, false)", small_).ok());
    const int64_t stop = small.ticks + 4;
    for (const auto& [ending, code] : {std::pair(run(text, large_, stop, kNever), ErrorCode::kTimeout),
                                       {run(text, large_, kNever, stop), ErrorCode::kTransactionTerminated}}) {
      ASSERT_FALSE(ending.status.ok()) << "it checked its limits only " << ending.ticks << " times";
      EXPECT_EQ(ending.status.error().code, code) << ending.status.error().message;
      EXPECT_LE(ending.ticks, stop + 4);
    }
  }

  env::KernelRandom random_;
  InProcessDatabase database_;
  const Parameters small_ = project("Small", 3), large_ = project("Large", 320);
};

TEST_F(StoppedKernels, EveryAlgorithm) {
  const std::string from = "sourceNode: $source", between = from + ", targetNode: $target";
  const std::map<std::string, std::string> required{
      {"allShortestPaths.delta", from},
      {"allShortestPaths.dijkstra", from},
      {"bellmanFord", from},
      {"bfs", from},
      {"collapsePath", "pathTemplates: [['R']], mutateRelationshipType: 'C'"},
      {"conductance", "communityProperty: 'i'"},
      {"degree", "relationshipWeightProperty: 'w'"},
      {"dfs", from},
      {"fastRP", "embeddingDimension: 2"},
      {"kmeans", "nodeProperty: 'v'"},
      {"knn", "nodeProperties: 'v'"},
      {"knn.filtered", "nodeProperties: 'v', sourceNodeFilter: $source"},
      {"modularity", "communityProperty: 'i'"},
      {"scaleProperties", "nodeProperties: 'v', scaler: 'Mean'"},
      {"shortestPath.astar", between + ", latitudeProperty: 'i', longitudeProperty: 'i'"},
      {"shortestPath.dijkstra", between},
      {"shortestPath.yens", between + ", k: 2"},
      {"spanningTree", from},
      {"steinerTree", from + ", targetNodes: [$target]"}};
  // Finds the algorithms by their estimate procedures. All modes share the kernel, so take the mode with the least
  // other work.
  std::map<std::string, std::string> procedures;
  for (const std::string_view mode : {".stats", ".stream", ".mutate", ""}) {
    for (const std::string& name : database_.procedures()->names()) {
      if (!name.starts_with("gds.") || name.starts_with("gds.graph.") || !name.ends_with(".estimate")) continue;
      const std::string procedure = name.substr(0, name.rfind('.')), call = procedure.substr(4);
      if (call.ends_with(mode)) procedures.emplace(call.substr(0, call.rfind('.')), procedure);
    }
  }
  for (const auto& entry : required) ASSERT_TRUE(procedures.contains(entry.first)) << entry.first;
  for (const auto& [algorithm, procedure] : procedures) {
    const std::string keys = required.contains(algorithm) ? ", " + required.at(algorithm) : "";
    expect_stops(procedure, "$graph, {relationshipTypes: ['R']" + keys + "}");
  }
}

TEST_F(StoppedKernels, WhatMakesProjections) {
  expect_stops("gds.graph.project", "$made, $graph, 'R'");
  expect_stops("gds.graph.generate", "$made, $nodes, $nodes");
  expect_stops("gds.graph.filter", "$made, $graph, 'n.i >= 0', 'r.w = 1'");
  expect_stops("gds.graph.sample.rwr", "$made, $graph, {samplingRatio: 1, randomSeed: 1}");
  expect_stops("gds.graph.sample.cnarw", "$made, $graph, {samplingRatio: 1, randomSeed: 1}");
  expect_stops("gds.graph.relationships.toUndirected", "$graph, {relationshipType: 'D', mutateRelationshipType: 'U'}");
}

}  // namespace
}  // namespace graft::cypher
