#include <algorithm>

#include "cypher/plan/determinism.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {

// Makes the runs of a subquery share their work: by a cache where arguments repeat, or by running a batch of rows at
// once.

namespace {

SlotSet arguments_read_by(const PlanNode* plan, const std::vector<Slot>& arguments) {
  SlotSet reads, found;
  add_reads_of_tree(plan, &reads);
  for (const Slot slot : arguments) {
    if (reads.contains(slot)) found.insert(slot);
  }
  return found;
}

// Whether the operator returns the rows for each input row in turn, and regardless of the other input rows.
bool keeps_rows_apart(const PlanNode& n) {
  if (const Expr* recheck = recheck_of(n)) return recheck->plan == nullptr;
  if (n.op == PlanOp::kMultiwayJoin) return static_cast<const PlanMultiwayJoin&>(n).weight == kNoSlot;
  return has_trait(n, OperatorTraits::kPerRow) && n.op != PlanOp::kApply;
}

}  // namespace

void PlanRewriter::share_runs(PlanNode* apply) {
  const auto& plan = static_cast<const PlanApply&>(*apply);
  const PlanNode& right = *plan.right;
  // Seeks and single expansions have their own ways to serve a batch.
  const bool one_step = right.left == nullptr || (right.left->op == PlanOp::kArgument &&
                                                  (right.op == PlanOp::kExpandAll || right.op == PlanOp::kExpandInto));
  if (!estimates_.fixed_graph() || plan.once || plan.joined || one_step) return;
  const double runs = plan.left->estimated_rows;
  const bool repeats = 2 * estimates_.distinct_rows(*plan.left, arguments_read_by(&right, plan.left->available)) < runs;
  if (!draft_.chooses(Optimisation::kMemoize, repeats) && plan.op == PlanOp::kApply && batch_optional(plan.right))
    return;
  if (draft_.chooses(Optimisation::kMemoize, runs > 1))
    memoize(&apply->right, plan.left->available, plan.op != PlanOp::kApply);
}

bool PlanRewriter::batch_optional(PlanNode* right) {
  if (!draft_.uses(Optimisation::kBatchedOptional) || right->op != PlanOp::kOptional || !is_deterministic(*right))
    return false;
  const PlanNode* leaf = right->left;
  while (keeps_rows_apart(*leaf)) leaf = leaf->left;
  if (leaf->op != PlanOp::kArgument) return false;
  const Slot row = static_cast<PlanOptional*>(right)->argument_row = draft_.new_slot(SlotKind::kValue);
  for (PlanNode* n = right->left; n != nullptr; n = n->left) {
    n->available.push_back(row);
    if (n->op == PlanOp::kExpandAll) static_cast<PlanExpand*>(n)->distinct_within.push_back(row);
  }
  return true;
}

void PlanRewriter::memoize(PlanNode** link, const std::vector<Slot>& arguments, bool first_row_only) {
  PlanNode* const plan = *link;
  if (!estimates_.fixed_graph() || !draft_.uses(Optimisation::kMemoize) || !is_deterministic(*plan)) return;
  const PlanNode* below = plan;
  while (below->op == PlanOp::kOptional || recheck_of(*below) != nullptr) below = below->left;
  if (below->op == PlanOp::kMemoize) return;
  auto* cache = draft_.node<PlanMemoize>();
  const SlotSet keys = arguments_read_by(plan, arguments);
  cache->keys.assign(keys.begin(), keys.end());
  std::ranges::copy_if(plan->available, std::back_inserter(cache->results),
                       [&](Slot slot) { return std::ranges::count(arguments, slot) == 0; });
  cache->first_row_only = first_row_only;
  draft_.replace(link, cache, plan, plan->available, plan->estimated_rows);
}

}  // namespace graft::cypher
