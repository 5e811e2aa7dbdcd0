#pragma once

// The cheapest way to find one part of a pattern: by dynamic programming over the sets of its relationships (Selinger
// et al., "Access path selection", 1979; bushy joins as in Moerkotte and Neumann, "Analysis of two existing and one new
// dynamic programming algorithm", 2006). The number of rows of a set does not depend on how they are found.

#include <array>
#include <memory>
#include <vector>

#include "cypher/planner/join_order/access_paths.h"

namespace graft::cypher {

inline constexpr double kBuildCost = 4, kProbeCost = 3, kJoinedCost = 1;  // a row of a hash join
inline constexpr double kProductCost = 0.5;                               // a row of a product
inline constexpr double kMaxBuilt = 5e6;  // the most rows that a join is planned to hold
inline constexpr double kKeyRows = 4;     // a condition that leaves no more nodes counts as a key

// The most edges in a part for JoinSearch, at first and in a statement that is expensive enough for samples.
inline constexpr size_t kExactEdges = 10, kExactEdgesWithSamples = 13;

// A connected part of a pattern.
struct JoinPart {
  std::vector<int> edges;
  std::vector<Slot> nodes;
};

// Inputs of the join order search.
struct JoinInputs {
  const graph::Catalog& catalog;
  const CardinalityEstimator& estimates;
  AccessPaths& paths;
  MatchGoal goal;
  uint32_t shake = 0;  // see PlannerOptions
  bool hash_joins = true;

  double shaken(double cost, uint64_t salt) const;
};

class JoinSearch {
 public:
  JoinSearch(const JoinInputs& inputs, const QueryGraph& g, const MatchState& start, const JoinPart& part);
  // Adds the chosen steps and their effects to the state. False: no order is possible.
  bool run(MatchState* state);

 private:
  using Set = uint32_t;  // of edges or nodes of the part, by position

  struct Way {
    enum Kind : uint8_t { kNone, kStart, kLeaf, kExpand, kJoin } kind = kNone;
    double cost = 0, conflict_cost = 0;
    uint32_t hints = 0;
    Set nodes = 0;  // bound after it
    int leaf = -1;  // of the table's
    int edge = -1;  // kExpand: the last relationship
    bool reversed = false;
    Set left = 0, right = 0;              // kJoin: the edges of both sides; kExpand: `left`, those before
    int left_node = -1, right_node = -1;  // if such a set is empty: the node that was found instead
    std::shared_ptr<const Way> under;     // kJoin with a single node: the way that it extends
    bool better_than(const Way& other, double runs) const;
  };
  // The best way for each set of edges. lone: found once, not for each of the rows so far.
  struct Table {
    bool lone = false;
    double rows = 1;  // so far
    std::vector<LeafChoice> leaves;
    std::vector<Way> sets, nodes;
    std::vector<double> set_rows;  // by set, for one of the rows so far
  };

  struct Predicate {
    Set nodes = 0, edges = 0;
    double selectivity = 1;
  };

  void estimate_nodes();
  void estimate_edge(size_t i);
  void take_predicates();
  void estimate_skew(size_t node);
  double rows_of(Set edges, Set nodes) const;
  Set nodes_of(Set edges) const;
  int position(Slot node) const;

  bool would_fail_dearly(const LeafChoice& leaf) const;
  void find_leaves(Table* table);
  double leaf_cost(const LeafChoice& leaf) const;
  void fill(Table* table, bool joins);
  void expand(Table* table, Set set, size_t edge, const Way& before, Set before_set, int before_node);
  void join(Table* table, Set set);
  void consider_join(Table* table, Set set, Set left, Set right, int right_node);
  void consider(Way* best, Way way, uint64_t salt) const;
  const Way& last(const Table& table) const;
  void steps(const Table& table, Set set, const Way& way, std::vector<MatchStep>* out) const;
  static const Way& way_of(const Table& table, Set set, int node) {
    return node >= 0 ? table.nodes[static_cast<size_t>(node)] : table.sets[set];
  }
  void finish(const std::vector<MatchStep>& chosen, const Way& way, MatchState* state) const;

  const JoinInputs& inputs_;
  const QueryGraph& g_;
  const MatchState& start_;
  std::vector<int> edges_;
  std::vector<Slot> nodes_;
  Set bound_ = 0;                // nodes bound before
  Set fixed_ = 0;                // edges that depend on earlier bindings
  std::vector<Set> step_needs_;  // by edge: nodes that its steps' predicates read
  std::vector<double> node_rows_, edge_factor_;
  std::vector<double> correlated_share_;        // by node: the share that passes its predicates on earlier variables
  std::vector<std::array<double, 2>> degrees_;  // by edge: forward and reversed
  std::vector<Predicate> predicates_;
  Table table_, lone_;
  bool has_lone_ = false;
};

}  // namespace graft::cypher
