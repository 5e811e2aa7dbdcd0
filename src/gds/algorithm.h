#pragma once

// An algorithm is declared once. Its procedures (stream, stats, mutate, write, and the estimate of each) follow from
// that: modes.cc.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "gds/operation.h"
#include "gds/selection.h"

namespace graft::cypher::gds {

// What the results are, and so what mutate and write make of them.
enum class Results : uint8_t {
  kNodeValues,    // a node property
  kSimilarities,  // rows (node1, node2, similarity): a relationship each
  kPaths,         // rows with path_columns(): a relationship each, from the source to the target
  kTraversal,     // a row (sourceNode, nodeIds, path): a relationship from each node to the next
  kRows,          // they can only be streamed
};

struct Outcome {
  RowSource rows;                       // of stream; for kNodeValues null if they are (nodeId, value)
  std::function<graph::Map()> summary;  // null: there is none
  // For kNodeValues.
  std::shared_ptr<Column> values;
  std::vector<bool> omitted;  // by node; empty: none
};

struct Input {
  Selection& selection;  // outlives the outcome
  algorithms::Workers& workers;
  bool wants_routes = true;  // for kPaths: the nodes and costs along each

  algorithms::Graph outgoing() const { return selection.outgoing(workers); }
  algorithms::Graph incoming() const { return selection.incoming(workers); }
};

struct Computation {
  std::function<Outcome(const Input&)> run;
  uint64_t bytes_per_node = 16, bytes_per_relationship = 0;  // roughly, of its arrays with one thread
};

enum class Weights : uint8_t { kNone, kNotNegative, kAny };

struct Algorithm {
  std::string name;  // without "gds."
  std::string description;
  Results results = Results::kNodeValues;
  std::string_view stream, summary;  // columns(): of stream, and the own ones of the other modes
  Weights weights = Weights::kNone;
  bool needs_undirected = false;
  std::function<Computation(Config&)> configure;  // reads its keys
};

std::vector<Algorithm> centrality_algorithms();
std::vector<Algorithm> community_algorithms();
std::vector<Algorithm> path_algorithms();
std::vector<Algorithm> similarity_algorithms();  // with the embeddings

// min, max, mean and these percentiles, by nearest rank: 999 is "p999". NaN is left out.
Value distribution(std::vector<double> values, std::initializer_list<int> per_mille, bool integers);

inline Outcome node_values(Column values, std::function<graph::Map()> summary = nullptr) {
  return {.summary = std::move(summary), .values = std::make_shared<Column>(std::move(values))};
}

}  // namespace graft::cypher::gds
