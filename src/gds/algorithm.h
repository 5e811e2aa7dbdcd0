#pragma once

// Each algorithm is declared once, as an Algorithm. modes.cc derives its procedures from that declaration: stream,
// stats, mutate, write, and the estimate of each.

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gds/operation.h"
#include "gds/selection.h"

namespace graft::cypher::gds {

enum class Mode : uint8_t { kStream, kStats, kMutate, kWrite };

// The shape of an algorithm's results, which determines how the modes mutate and write store them.
enum class Results : uint8_t {
  kNodeValues,    // a node property
  kSimilarities,  // rows (node1, node2, similarity): a relationship each
  kPaths,         // rows as in path_rows.h: a relationship each, from the source to the target
  kTraversal,     // a row (sourceNode, nodeIds, path): a relationship from each node to the next
  kTree,          // rows (nodeId, parentId, weight): a relationship from each parent
  kPairs,         // rows of two ids: a relationship each
  kRows,          // rows that can only be streamed
};

struct Outcome {
  RowSource rows;                       // for the mode stream; null for kNodeValues means rows of (nodeId, value)
  std::function<graph::Map()> summary;  // null if the algorithm has no summary
  // The results of an algorithm of the kind kNodeValues.
  std::shared_ptr<Column> values;
  std::vector<std::shared_ptr<Column>> further_values;  // for all of Computation::properties but the first
  std::vector<bool> omitted;                            // marks the nodes without a result; may be empty
  std::string seed_property;  // a write to this property skips the nodes whose value is unchanged
};

struct Input {
  Selection& selection;  // outlives the outcome
  algorithms::Workers& workers;
  Mode mode;
  bool wants_routes = true;  // for kPaths: whether the nodes and costs along each path are needed

  algorithms::Graph outgoing() const { return selection.outgoing(workers); }
  algorithms::Graph incoming() const { return selection.incoming(workers); }
};

struct Computation {
  std::function<Outcome(const Input&)> run;
  uint64_t bytes_per_node = 16, bytes_per_relationship = 0;  // estimates of the working memory with one thread
  // The names of the node values, if there are several. mutateProperty or writeProperty is then an optional suffix.
  Names properties = {};
};

struct Algorithm {
  std::string name;  // without "gds."
  std::string description;
  Results results = Results::kNodeValues;
  std::string_view stream, summary;  // for columns(): the columns of stream, and the extra columns of other modes
  Names without;                     // standard columns of the other modes that this algorithm lacks
  std::vector<Mode> modes{Mode::kStream, Mode::kStats, Mode::kMutate, Mode::kWrite};
  bool mode_in_name = true;
  Weights weights = Weights::kNone;
  bool needs_undirected = false;
  std::function<Computation(Config&)> configure;  // reads the algorithm's configuration keys
};

std::vector<Algorithm> centrality_algorithms();
std::vector<Algorithm> community_algorithms();
std::vector<Algorithm> path_algorithms();
std::vector<Algorithm> property_algorithms();    // algorithms that read no relationships
std::vector<Algorithm> similarity_algorithms();  // includes the embeddings
std::vector<Algorithm> structure_algorithms();
std::vector<Algorithm> tree_algorithms();

// Returns a map of min, max, mean and the percentiles in `per_mille`, by nearest rank: 999 gives "p999". Ignores NaN.
Value distribution(std::vector<double> values, std::initializer_list<int> per_mille, bool integers);

inline Value size_distribution(std::vector<double> sizes) {
  return distribution(std::move(sizes), {10, 50, 100, 250, 500, 750, 900, 950, 990, 999}, true);
}

// Returns a source that lazily computes row_of(item) for each item.
template <class Item>
RowSource rows_for(std::vector<Item> items, auto row_of) {
  return [all = std::make_shared<const std::vector<Item>>(std::move(items)), row_of = std::move(row_of),
          i = size_t{0}](Row* row) mutable {
    if (i == all->size()) return false;
    *row = row_of((*all)[i++]);
    return true;
  };
}

inline RowSource pair_rows(const Selection& selection, std::vector<std::pair<Node, Node>> pairs) {
  return rows_for(std::move(pairs), [&selection](std::pair<Node, Node> pair) {
    return Row{selection.id(pair.first), selection.id(pair.second)};
  });
}

inline Outcome node_values(Column values, std::function<graph::Map()> summary = nullptr) {
  return {.summary = std::move(summary), .values = std::make_shared<Column>(std::move(values))};
}

}  // namespace graft::cypher::gds
