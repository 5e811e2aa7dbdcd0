#include "cypher/planner/planner.h"

#include "cypher/parser/copy_tree.h"
#include "cypher/plan/plan_verifier.h"
#include "cypher/planner/eager_analysis.h"
#include "cypher/planner/index_candidates.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/hidden_order.h"
#include "cypher/planner/rewrite/key_lookups.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {

PlannedStatement plan_statement(const Statement& statement, const Analysis& analysis,
                                const ProcedureRegistry& procedures, const graph::GraphView& view,
                                PlannerOptions options, const DataKnowledge& knowledge) {
  GRAFT_CHECK(!knowledge.fixed_graph || !analysis.effects.writes());
  PlanDraft draft(std::make_shared<Arena>(), analysis.slots, view.planning_catalog(), options);
  CardinalityEstimator estimates(view, draft.catalog(), knowledge, draft.arena());
  PlannedStatement out = PlanBuilder(&draft, &estimates, procedures, options, analysis.effects.writes())
                             .build(copy_tree(statement, draft.arena()));
  PlanVerifier verifier(&draft, analysis.effects);
  verifier.after_pass();
  if (options.uses(Optimisation::kKeyLookups)) add_key_lookups(&draft, estimates.statistics(), options);
  if (options.optimise) PlanRewriter(&draft, estimates, &verifier).run();
  verifier.after_pass();
  if (analysis.effects.writes()) {
    EagerAnalysis(&draft.plan(), options.entity_parameters).run();
    verifier.after_pass();
  }
  mark_hidden_order(draft.plan().root);
  mark_index_candidates(&draft.plan());
  out.plan = draft.finish();
  out.counts_used = estimates.take_counts_used();
  out.samples_used = estimates.take_samples_used();
  out.proofs_used = estimates.take_proofs_used();
  out.cost_at_stake = estimates.cost_at_stake();
  out.expected_work = estimates.expected_work();
  out.fixed_graph = knowledge.fixed_graph;
  return out;
}

}  // namespace graft::cypher
