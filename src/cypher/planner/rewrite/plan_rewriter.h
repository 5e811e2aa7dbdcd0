#pragma once

// Optimizes a complete plan top-down, knowing which slots are read above and which rows are needed there: rows
// carry no unused slots, unused parts of a pattern are only counted, indexes serve ORDER BY, and subqueries run once
// per row only if they must.

#include <set>

#include "cypher/planner/rewrite/demand.h"
#include "cypher/planner/rewrite/multiway_rewriter.h"

namespace graft::cypher {

class PlanRewriter {
 public:
  PlanRewriter(PlanDraft* draft, const CardinalityEstimator& estimates)
      : draft_(*draft), estimates_(estimates), multiway_(draft, estimates) {}
  // Once, before barriers are placed.
  void run();

 private:
  // needed: the slots that are read above.
  void rewrite(PlanNode** link, SlotSet needed, Demand demand = {});
  void rewrite_expressions(PlanNode* n);
  void count_below(PlanNode** top, const SlotSet& needed);
  void count_joined(PlanNode* top, const SlotSet& needed);
  void count_rows(PlanNode* chain, PlanAggregation* aggregation);
  bool count_from_store(PlanNode** top, PlanNode* chain);

  // ---- plan_order.cc
  void optional_expand(PlanNode** link);
  void serve_order(PlanNode** link);

  // ---- The Apply family (unnest.cc)
  static bool unnest(PlanNode** link);
  static void drop_repeated_labels(PlanNode* apply);
  void run_once(PlanNode** link);
  void choose_semi_join(PlanApply* apply);

  PlanDraft& draft_;
  const CardinalityEstimator& estimates_;
  MultiwayRewriter multiway_;
  std::set<const Expr*> rewritten_;  // subqueries; an expression may be seen more than once
};

}  // namespace graft::cypher
