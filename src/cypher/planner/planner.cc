#include "cypher/planner/planner.h"

#include "cypher/planner/eager_analysis.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/repair_analysis.h"
#include "cypher/planner/rewrite/key_lookups.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {

PlannedStatement plan_statement(const Statement& statement, Analysis analysis, std::shared_ptr<Arena> arena,
                                const ProcedureRegistry& procedures, const graph::GraphView& view,
                                PlannerOptions options) {
  PlanDraft draft(std::move(arena), std::move(analysis.slots), view.planning_catalog());
  CardinalityEstimator estimates(view, draft.catalog());
  PlannedStatement out = PlanBuilder(&draft, &estimates, procedures, options).build(statement);
  if (options.optimise) {
    add_key_lookups(&draft, estimates.statistics(), options);
    PlanRewriter(&draft, estimates).run();
  }
  EagerAnalysis(&draft.plan()).run();
  find_repairable_scan(&draft.plan());
  out.plan = draft.finish();
  out.counts_used = estimates.take_counts_used();
  return out;
}

}  // namespace graft::cypher
