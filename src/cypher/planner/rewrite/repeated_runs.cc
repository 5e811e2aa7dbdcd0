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
  if (n.op == PlanOp::kMultiwayJoin) return n.as<PlanMultiwayJoin>().weight == kNoSlot;
  return has_trait(n, OperatorTraits::kPerRow) && n.op != PlanOp::kApply;
}

// The cache or join that answers the runs of a subquery, or null.
const PlanMemoize* cache_of(const PlanNode* plan) {
  while (plan->op == PlanOp::kOptional || recheck_of(*plan) != nullptr) plan = plan->left;
  return plan->op == PlanOp::kMemoize ? &plan->as<PlanMemoize>() : nullptr;
}

// Whether the rows come from a leaf that finds just these slots, so that rows with equal values follow each other.
bool starts_with_slots(const PlanNode* n, const std::vector<Slot>& slots) {
  while (n->left != nullptr && has_trait(*n, OperatorTraits::kPerRow)) n = n->left;
  return n->left == nullptr && n->available == slots;
}

}  // namespace

// A subquery join keeps its matches for every key, unless the rows arrive grouped by key. If all matches together may
// not fit into memory, a sort groups the rows. The aggregation above has to wait for all rows anyway.
void PlanRewriter::group_join_input(PlanNode* aggregation) {
  constexpr double kManyMatches = 1e6;
  const auto is_node = [&](Slot slot) {
    return draft_.plan().slots[static_cast<size_t>(slot)].kind == SlotKind::kNode;
  };
  for (PlanNode* n = aggregation->left; has_trait(*n, OperatorTraits::kPerRow); n = n->left) {
    const PlanMemoize* join = n->op == PlanOp::kApply ? cache_of(n->right) : nullptr;
    if (join == nullptr || join->right == nullptr || join->keys.empty() || !std::ranges::all_of(join->keys, is_node) ||
        starts_with_slots(n->left, join->keys) || has_given_order(n->left))
      continue;
    const double keys = estimates_.distinct_rows(*n->left, {join->keys.begin(), join->keys.end()});
    if (!draft_.chooses(Optimisation::kSubqueryJoins, keys * join->right->estimated_rows > kManyMatches)) continue;
    auto* sort = draft_.node<PlanSort>(PlanOp::kSort);
    for (const Slot key : join->keys) sort->keys.push_back({key});
    draft_.replace(&n->left, sort, n->left, n->left->available, n->left->estimated_rows);
    n = sort;
  }
}

void PlanRewriter::share_runs(PlanNode* apply) {
  const auto& plan = apply->as<PlanApply>();
  const PlanNode& right = without_fallback(*plan.right);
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
  const Slot row = right->as<PlanOptional>().argument_row = draft_.new_slot(SlotKind::kValue);
  for (PlanNode* n = right->left; n != nullptr; n = n->left) {
    n->available.push_back(row);
    if (n->op == PlanOp::kExpandAll) n->as<PlanExpand>().distinct_within.push_back(row);
  }
  return true;
}

void PlanRewriter::memoize(PlanLink* link, const std::vector<Slot>& arguments, bool first_row_only) {
  PlanNode* const plan = *link;
  if (!estimates_.fixed_graph() || !draft_.uses(Optimisation::kMemoize) || !is_deterministic(*plan)) return;
  if (cache_of(plan) != nullptr) return;
  auto* cache = draft_.node<PlanMemoize>();
  const SlotSet keys = arguments_read_by(plan, arguments);
  cache->keys.assign(keys.begin(), keys.end());
  std::ranges::copy_if(plan->available, std::back_inserter(cache->results),
                       [&](Slot slot) { return std::ranges::count(arguments, slot) == 0; });
  cache->first_row_only = first_row_only;
  draft_.replace(link, cache, plan, plan->available, plan->estimated_rows);
}

}  // namespace graft::cypher
