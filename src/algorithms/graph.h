#pragma once

// Graphs as compressed sparse rows: each node's list of neighbours is a stretch of one array. An undirected graph has
// each relationship in the lists of both its ends, and so a loop twice in one list. Lists are sorted by neighbour.

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "algorithms/workers.h"

namespace graft::algorithms {

// A read-only view of a graph, as the algorithms take it. The view does not own its arrays.
struct Graph {
  std::span<const uint64_t> offsets;  // one more than there are nodes
  std::span<const Node> targets;
  std::span<const double> weights;  // empty: all are 1. Finite, and for most kernels not negative.

  Node nodes() const { return static_cast<Node>(offsets.size() - 1); }
  uint64_t degree(Node v) const { return offsets[v + 1] - offsets[v]; }
  double weight(uint64_t edge) const { return weights.empty() ? 1 : weights[edge]; }
  std::span<const Node> list(Node v) const { return targets.subspan(offsets[v], degree(v)); }
  // Unlike list(), the next two methods charge the length of the list to the WorkMeter.
  std::span<const Node> neighbours(Node v) const {
    WorkMeter::steps(degree(v) + 1);
    return list(v);
  }
  void for_edges(Node v, const auto& visit) const {  // visit(target, weight)
    const std::span<const Node> ends = neighbours(v);
    if (weights.empty()) {
      for (const Node target : ends) visit(target, 1.0);
    } else {
      const double* weight = weights.data() + offsets[v];
      for (const Node target : ends) visit(target, *weight++);
    }
  }
};

enum class Aggregation : uint8_t { kFirst, kSum, kMin, kMax };

struct Adjacency {
  std::vector<uint64_t> offsets{0};
  std::vector<Node> targets;
  std::vector<std::vector<double>> columns;  // properties, each with a value for each target

  static constexpr size_t kNoColumn = ~size_t{0};
  Graph graph(size_t weight_column) const {
    return {offsets, targets, weight_column < columns.size() ? columns[weight_column] : std::span<const double>()};
  }
  Graph graph() const { return graph(0); }
  size_t bytes() const;

  void end_list() { offsets.push_back(targets.size()); }
  void sort_lists();  // stable; fast for lists that consist of a few sorted runs
  // Merges the entries of a list that have the same neighbour. The lists must be sorted. `how` gives the aggregation
  // for each column. NaN values are ignored.
  void merge_parallel(std::span<const Aggregation> how);
};

// Relationships in any order.
struct EdgeList {
  std::vector<Node> sources, targets;
  std::vector<std::vector<double>> columns;
};

// Calls `fill` for each chunk of nodes, and concatenates the lists. `fill` receives an empty Adjacency with `columns`
// columns. `expected` estimates the total number of entries.
Adjacency build_lists(Workers& workers, Node nodes, Node chunk_size, size_t columns, uint64_t expected,
                      const std::function<void(const Chunk&, Adjacency*)>& fill);

Adjacency from_edges(Node nodes, const EdgeList& edges, bool undirected);
Adjacency transposed(const Graph& graph);  // the incoming lists, with the weights as their column

// Returns the union of graphs on the same nodes. Either all graphs have weights, or none has. If the sorted list `kept`
// is given, only its nodes stay, and they are renumbered.
Adjacency united(Workers& workers, Node nodes, std::span<const Graph> graphs, const std::vector<Node>* kept = nullptr);

// Sums by key, for one node's neighbourhood at a time.
class Tally {
 public:
  explicit Tally(size_t keys) : sums_(filled<double>(keys)) {}
  // Call before adding this many values.
  void expect(size_t values) {
    if (keys_.size() < count_ + values) keys_.resize(2 * (count_ + values));
  }
  // `value` must not be negative. After a zero was added, drain() may report the key a second time, with the sum 0.
  void add(Node key, double value) {
    keys_[count_] = key;
    count_ += sums_[key] == 0 ? 1 : 0;
    sums_[key] += value;
  }
  double sum(Node key) const { return sums_[key]; }
  void drain(const auto& take) {  // take(key, sum), in the order of the first additions
    for (size_t i = 0; i < count_; ++i) take(keys_[i], std::exchange(sums_[keys_[i]], 0));
    count_ = 0;
  }

 private:
  std::vector<double> sums_;
  std::vector<Node> keys_;
  size_t count_ = 0;
};

}  // namespace graft::algorithms
