#pragma once

// Replaces chains of expansions by worst-case-optimal (multiway) joins where that is expected to cost less: see
// plan/multiway_join.h.

#include <limits>
#include <optional>

#include "cypher/plan/plan_draft.h"
#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/rewrite/multiway_pattern.h"

namespace graft::cypher {

inline constexpr double kAnyCost = std::numeric_limits<double>::infinity();

class MultiwayRewriter {
 public:
  MultiwayRewriter(PlanDraft* draft, const CardinalityEstimator& estimates) : draft_(*draft), estimates_(estimates) {}
  // Binds only `needed` and counts the rest of the chain's pattern. *weight: the slot that says how many matches a row
  // stands for. Returns the cost, as in plan_cost.h. None, and nothing changed: nothing could be counted, the chain is
  // cheaper, or so is a hash join that costs less_than by JoinSearch.
  std::optional<double> count(PlanLink* link, const SlotSet& needed, Slot* weight, double less_than);
  // Finds the nodes that close a cycle by intersecting neighbour lists, if the chain has a cycle and that saves rows.
  void intersect(PlanLink* link, const SlotSet& needed);

 private:
  bool intersect_chain(PlanLink* link, const SlotSet& needed, double less_than);
  std::vector<Slot> nodes_from(const MultiwayPattern& p, Slot start, const SlotSet& needed) const;
  SlotSet defer_errors_of(MultiwayPattern* p, bool counts, SlotSet needed);
  PlanNode* start_of(MultiwayPattern* p, Slot start);
  void emit(PlanLink* link, MultiwayPattern pattern, const MultiwayOrder& order, const SlotSet& needed, double rows,
            Slot weight);

  PlanDraft& draft_;
  const CardinalityEstimator& estimates_;
};

// The link to a hash join at the bottom of a chain, with the filters that belong to it. Null: there is none, or the
// planner has no alternative to it.
PlanLink* hash_join_below(PlanLink* link);
const PlanHashJoin* hash_join_of(const PlanNode* top);

}  // namespace graft::cypher
