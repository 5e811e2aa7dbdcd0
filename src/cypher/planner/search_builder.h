#pragma once

// Makes the SearchPattern of a run of edges, and gives each predicate the earliest place at which it can be tested.

#include <optional>
#include <span>
#include <vector>

#include "cypher/plan/path_search.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

class SearchBuilder {
 public:
  // `bound` has the slots of the input row, which include `from`.
  SearchBuilder(PlanDraft* draft, const SlotSet& bound, Slot from, bool trail);

  // Call first, for each edge in path order. reversed: the edge is walked against its written direction.
  void add(const GraphEdge& e, bool reversed);
  Slot end() const { return search_->pattern.junctions.back().node; }
  const PathPattern* acyclic_path() const { return edges_[0]->acyclic_path; }  // the same for all edges
  bool has_node(Slot node) const { return nodes_.contains(node); }
  // Call after the last edge. path: the variable of the whole path, if conditions may read it.
  void close(Slot path = kNoSlot, bool reversed = false);

  // After close(), pass the predicates to the take methods. Predicates may read the slots in own() and the input row.
  const SlotSet& own() const { return own_; }
  bool take_if_local(Expr* predicate);
  void take(Expr* predicate);
  // take_acyclic() and prune_by() accept any predicate of `g`, the query graph of the edges. If `p` is an ACYCLIC test
  // that the search can enforce, take_acyclic() returns the tests that remain to be applied to the input row.
  std::optional<std::vector<Expr*>> take_acyclic(const GraphPredicate& p, const QueryGraph& g);
  // Lets an allReduce() prune the search. The predicate still has to be applied.
  void prune_by(const GraphPredicate& p, const QueryGraph& g);

  PlanPathSearch* search() const { return search_; }
  const SlotSet& results() const { return results_; }  // the slots that the search adds to the row

 private:
  struct RoundPredicate {
    size_t segment;
    Expr* predicate;
  };
  // Neighbouring edges of a path that are neighbouring segments, in the same order or in the opposite one.
  struct Overlap {
    size_t first_edge = 0, count = 0, first_segment = 0;
  };
  Overlap first_overlap(std::span<const GraphEdge> path) const;
  PathStep step_of(const GraphEdge& e);
  PathSegment quantified(const GraphEdge& e);
  Slot second_name(Slot slot, std::vector<Expr*>* conditions);
  SlotSet own_reads(const Expr* e) const;
  bool take_element_test(const Expr* predicate);
  void take_for_rounds(PathSegment* segment, Expr* predicate);

  PlanDraft& draft_;
  const SlotSet& bound_;
  PlanPathSearch* search_;
  std::vector<const GraphEdge*> edges_;  // by segment
  SlotSet nodes_, own_, results_;
  std::vector<RoundPredicate> round_predicates_;  // until close()
  std::vector<Expr*> equalities_;
};

}  // namespace graft::cypher
