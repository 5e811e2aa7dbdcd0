#pragma once

// Optimizes a complete plan top-down, knowing which slots are read above and which rows are needed there: rows
// carry no unused slots, unused parts of a pattern are only counted, indexes serve ORDER BY, and subqueries run once
// per row only if they must.

#include <set>

#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_verifier.h"
#include "cypher/planner/rewrite/demand.h"
#include "cypher/planner/rewrite/multiway_rewriter.h"

namespace graft::cypher {

class PlanRewriter {
 public:
  PlanRewriter(PlanDraft* draft, const CardinalityEstimator& estimates, PlanVerifier* verifier)
      : draft_(*draft), estimates_(estimates), verifier_(*verifier), multiway_(draft, estimates) {}
  // Once, before barriers are placed.
  void run();

 private:
  // needed: the slots that are read above.
  void rewrite(PlanLink* link, SlotSet needed, Demand demand = {});
  bool summarises_paths() const {
    return draft_.uses(Optimisation::kPathPruning) && draft_.uses(Optimisation::kPathSummaries);
  }
  void rewrite_expressions(PlanNode* n);
  void rewrite_subquery(Expr* e);
  void count_below(PlanLink* top, const SlotSet& needed);
  void count_joined(PlanNode* top, const SlotSet& needed);
  void count_rows(PlanNode* chain, PlanAggregation* aggregation);
  bool count_from_store(PlanLink* top, PlanNode* chain);

  // ---- plan_order.cc
  void optional_expand(PlanLink* link);
  void serve_order(PlanLink* link);

  // ---- The Apply family (unnest.cc)
  static bool unnest(PlanLink* link);
  static void drop_repeated_labels(PlanNode* apply);
  void run_once(PlanLink* link);
  void choose_semi_join(PlanApply* apply);

  // ---- Subqueries that still run for each row (repeated_runs.cc)
  void group_join_input(PlanNode* aggregation);
  void share_runs(PlanNode* apply);
  bool batch_optional(PlanNode* right);
  // arguments: the slots of the argument row.
  void memoize(PlanLink* link, const std::vector<Slot>& arguments, bool first_row_only);

  // ---- Rows that are dropped or counted early (early_work.cc)
  void test_existence(PlanLink* link, const SlotSet& needed, const Demand& demand);
  void skip_duplicates(PlanExpand* expand, const Demand& demand);
  void unroll_path(PlanLink* link, const SlotSet& reads);
  void batch_paths(PlanPathSearch* search);
  void group_by_entity(PlanAggregation* aggregation);
  void sort_on_demand(const PlanNode& limit);
  void sort_distinct_rows(PlanNode* fallback, const Demand& demand);
  void pass_bound_down(PlanSort* top);

  PlanDraft& draft_;
  const CardinalityEstimator& estimates_;
  PlanVerifier& verifier_;
  MultiwayRewriter multiway_;
  std::set<const Expr*> rewritten_;        // subqueries; an expression may be seen more than once
  std::set<const Expr*> compared_counts_;  // COUNT subqueries that may stop after a few rows
  std::vector<PlanSort*> tops_;
};

}  // namespace graft::cypher
