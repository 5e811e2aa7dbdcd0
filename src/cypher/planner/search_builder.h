#pragma once

// Makes the SearchPattern of a run of edges, and gives each predicate the earliest place at which it can be tested.

#include <vector>

#include "cypher/plan/path_search.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

class SearchBuilder {
 public:
  // bound: the slots of the input row, `from` among them.
  SearchBuilder(PlanDraft* draft, const SlotSet& bound, Slot from, bool trail);

  // First the edges, each from the end of the one before. reversed: against the direction in which it is written.
  void add(const GraphEdge& e, bool reversed);
  Slot end() const { return search_->pattern.junctions.back().node; }
  bool has_node(Slot node) const { return nodes_.contains(node); }
  // path: the variable of the whole, if conditions may read it.
  void close(Slot path = kNoSlot, bool reversed = false);

  // Then the predicates. They may read own() and the row.
  const SlotSet& own() const { return own_; }
  bool take_if_local(Expr* predicate);
  void take(Expr* predicate);

  PlanPathSearch* search() const { return search_; }
  const SlotSet& results() const { return results_; }  // what the search adds to the row

 private:
  struct RoundPredicate {
    size_t segment;
    Expr* predicate;
  };
  PathStep step_of(const GraphEdge& e);
  PathSegment quantified(const GraphEdge& e);
  Slot second_name(Slot slot, std::vector<Expr*>* conditions);
  SlotSet own_reads(const Expr* e) const;
  bool take_element_test(const Expr* predicate);
  void take_for_rounds(PathSegment* segment, Expr* predicate);

  PlanDraft& draft_;
  const SlotSet& bound_;
  PlanPathSearch* search_;
  const PathPattern* acyclic_path_ = nullptr;  // that all edges are parts of
  SlotSet nodes_, own_, results_;
  std::vector<RoundPredicate> round_predicates_;  // until close()
  std::vector<Expr*> equalities_;
};

}  // namespace graft::cypher
