#pragma once

// Each step of a multiway join (plan/multiway_join.h) binds a node. These classes test it against earlier bindings.

#include <span>
#include <vector>

#include "cypher/executor/multiway/bindings.h"
#include "cypher/executor/neighbour_set.h"
#include "cypher/expression/evaluator.h"

namespace graft::cypher {

class Executor;

// The step's last edge supplies candidate nodes. This class checks the step's other edges, `tests` and `differs`.
class StepSets {
 public:
  // `edges` reads the step's edges, and must outlive this object. *work counts the entries read, for PROFILE.
  StepSets(QueryContext& context, const MultiwayStep& step, const std::vector<ListReader>& edges, uint64_t* work);
  void start();  // discards cached neighbours, since the graph may have changed
  void open(const MultiwayBindings& bindings) {
    for (size_t i = 0; i < edges_.size(); ++i) edges_[i].open(bindings.node(step_.edges[i].from));
    for (size_t i = 0; i < tests_.size(); ++i) tests_[i].open(bindings.node(step_.tests[i].from));
  }

  NeighbourSet& of_edge(size_t i) { return edges_[i]; }
  NeighbourSet& of_test(size_t i) { return tests_[i]; }
  // The smallest of the sets that must contain the step's node, or null if there is no such set.
  NeighbourSet* smallest();

  // Calls visit(node, Walked) for the last edge's relationships. May skip nodes that a required set lacks.
  template <class Visit>
  void each_neighbour(const MultiwayBindings& bindings, Visit&& visit) {
    const graph::NodeId from = bindings.node(last_.edge.from);
    if (NeighbourSet* set = smallest()) return set->meet(last_, from, visit);
    last_.each(from, [&](const graph::NeighbourRun& run, graph::NodeId node, uint32_t i) {
      visit(node, walked_of(run, from, node, i));
    });
  }
  // Counts the combinations of relationships by which the step's other edges reach the node.
  uint64_t ways(graph::NodeId node) {
    uint64_t out = 1;
    for (size_t i = 0; i < edges_.size() && out > 0; ++i) out = checked_product(out, edges_[i].count(node));
    return out;
  }
  // Whether `differs` or a test rejects the node.
  bool refuses(graph::NodeId node, const MultiwayBindings& bindings) { return refuses(node, bindings, tests_.size()); }
  bool refuses(graph::NodeId node, const MultiwayBindings& bindings, size_t first_tests) {
    for (const Slot slot : step_.differs) {
      if (bindings.node(slot) == node) return true;
    }
    for (size_t i = 0; i < first_tests; ++i) {
      if ((tests_[i].count(node) > 0) == step_.tests[i].negated) return true;
    }
    return false;
  }
  bool refuses_none() const { return step_.differs.empty() && step_.tests.empty(); }

 private:
  const MultiwayStep& step_;
  const ListReader& last_;
  std::vector<ListReader> test_lists_;
  std::vector<NeighbourSet> edges_, tests_;
};

// Predicates on the step's node or relationships and on anything bound before, evaluated over columns: a row for each
// candidate, perhaps under different bindings.
class StepFilter {
 public:
  StepFilter(Executor& executor, const MultiwayStep& step, const std::vector<Expr*>& predicates);
  bool empty() const { return predicate_.empty(); }

  void clear() { batch_.clear(bound_); }
  // Adds rows under these bindings, until there are `size`: at most kBatchRows.
  void extend(const MultiwayBindings& bindings, uint32_t size);
  // The step's own columns, for the caller to fill after the last extend().
  uint64_t* nodes() { return batch_.column(step_.node).set_words(Column::Form::kNodes, batch_.size); }
  uint64_t* relationships(const MultiwayEdge& edge) {
    return batch_.column(edge.relationship).set_words(Column::Form::kRelationships, batch_.size);
  }
  // Returns the numbers of the rows that satisfy the predicates.
  std::span<const uint32_t> filter();

 private:
  Executor& executor_;
  const MultiwayStep& step_;
  Predicate predicate_;
  std::vector<Slot> bound_;  // the slots that the predicates read, without the step's own
  Batch batch_;
  Column id_;
  std::vector<uint32_t> rows_;
};

}  // namespace graft::cypher
