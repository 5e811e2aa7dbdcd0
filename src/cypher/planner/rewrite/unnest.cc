// Avoids running right sides of the Apply family once per row. A right side that treats each row separately continues
// the left side; one that does not depend on the left side runs once.

#include <algorithm>
#include <utility>

#include "base/work_meter.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/planner/rewrite/plan_cost.h"
#include "cypher/planner/rewrite/plan_rewriter.h"
#include "cypher/planner/rewrite/proved_labels.h"

namespace graft::cypher {

namespace {

// Whether the operator can as well go on from the rows of all runs.
bool takes_rows_singly(const PlanNode& n) {
  return has_trait(n, OperatorTraits::kPerRow) && !has_trait(n, OperatorTraits::kSideEffects) && n.op != PlanOp::kApply;
}

bool reads_any_of(const PlanNode* plan, const std::vector<Slot>& slots) {
  SlotSet reads;
  add_reads_of_tree(plan, &reads);
  return std::any_of(slots.begin(), slots.end(), [&](Slot slot) { return reads.contains(slot); });
}

void drop_available(PlanNode* plan, const std::vector<Slot>& slots) {
  for (PlanNode* n = plan; n != nullptr; n = n->left) {
    std::erase_if(n->available, [&](Slot slot) { return std::find(slots.begin(), slots.end(), slot) != slots.end(); });
    if (n->right != nullptr) drop_available(n->right, slots);
  }
}

// Whether the operators of the pattern that ends in `n` let only nodes with the label through.
bool ensures_label(const PlanNode* n, Slot node, const std::string& label) {
  const auto is_test = [&](const Expr* e) {
    return is_label_test(e) && e->children[0]->slot == node && e->labels->name == label;
  };
  for (;; n = n->left) {
    WorkMeter::steps(1);
    switch (n->op) {
      case PlanOp::kFilter:
        if (std::ranges::any_of(n->as<PlanFilter>().predicates, is_test)) return true;
        break;
      case PlanOp::kNodeHashJoin:
        if (ensures_label(n->right, node, label)) return true;
        break;
      case PlanOp::kNodeByLabelScan: {
        const auto& scan = n->as<PlanNodeScan>();
        return scan.node == node && scan.labels[0].name == label;
      }
      case PlanOp::kNodeIndexSeek: {
        const auto& seek = n->as<PlanIndexSeek>();
        return seek.entity == node && seek.label_or_type.name == label;
      }
      case PlanOp::kExpandAll:
      case PlanOp::kExpandInto:
      case PlanOp::kSemiApply:
      case PlanOp::kAntiSemiApply: break;
      default: return false;
    }
  }
}

}  // namespace

// MATCH (a:L)--(b) WHERE NOT (a:L)-->(b): without the second label test, the subquery needs no plan for each row.
void PlanRewriter::drop_repeated_labels(PlanNode* apply) {
  if (apply->op != PlanOp::kSemiApply && apply->op != PlanOp::kAntiSemiApply) return;
  PlanLink* link = &apply->right;
  while ((*link)->left != nullptr && (*link)->left->op != PlanOp::kArgument) link = &(*link)->left;
  if ((*link)->op != PlanOp::kFilter) return;
  std::vector<Expr*>& predicates = (*link)->as<PlanFilter>().predicates;
  std::erase_if(predicates, [&](const Expr* e) {
    return is_label_test(e) && ensures_label(apply->left, e->children[0]->slot, e->labels->name);
  });
  if (predicates.empty()) *link = (*link)->left;
}

// CALL (p) { MATCH (p)-->(q) RETURN q }: the chain continues from the outer rows.
bool PlanRewriter::unnest(PlanLink* link) {
  PlanNode* apply = *link;
  if (apply->op != PlanOp::kApply || apply->before_procedure) return false;
  PlanLink* bottom = &apply->right;
  while (takes_rows_singly(**bottom)) bottom = &(*bottom)->left;
  if ((*bottom)->op != PlanOp::kArgument) return false;
  for (PlanNode* n = apply->right; n != *bottom; n = n->left) {
    std::vector<Slot> available;
    std::vector<Slot> left = apply->left->available;
    std::sort(left.begin(), left.end());
    std::sort(n->available.begin(), n->available.end());
    std::set_union(left.begin(), left.end(), n->available.begin(), n->available.end(), std::back_inserter(available));
    n->available = std::move(available);
    n->estimated_rows *= std::max(1.0, apply->left->estimated_rows);
  }
  *bottom = apply->left;
  *link = apply->right;
  return true;
}

void PlanRewriter::choose_semi_join(PlanApply* apply) {
  PlanLink joined(std::exchange(apply->instead, nullptr));
  if (joined == nullptr) return;
  if (apply->right->op == PlanOp::kFilter && draft_.uses(Optimisation::kProvedLabels)) {
    drop_proved_labels(apply->right, estimates_);
    if (apply->right->as<PlanFilter>().predicates.empty()) apply->right = apply->right->left;
  }
  // The node's degree answers this one
  if (apply->right->op == PlanOp::kExpandAll && apply->right->left->op == PlanOp::kArgument) return;
  double cost = cost_of_pattern(*joined);
  Slot weight = kNoSlot;
  if (is_chain_operator(*joined)) cost = multiway_.count(&joined, {apply->key}, &weight, kAnyCost).value_or(cost);
  if (cost + apply->runs > apply->runs * cost_of_first_row(*apply->right)) return;
  apply->right = joined;
  apply->joined = true;
}

// Runs a right side that reads nothing of the left one once instead of once per row.
void PlanRewriter::run_once(PlanLink* link) {
  constexpr double kFewRows = 100'000;  // the most rows that are held instead of being found again
  PlanNode* apply = *link;
  if (apply->before_procedure) return;
  const bool semi = apply->op == PlanOp::kSemiApply || apply->op == PlanOp::kAntiSemiApply;
  if (!semi &&
      (apply->op != PlanOp::kApply || apply->right->estimated_rows > kFewRows || apply->left->estimated_rows < 2))
    return;
  if (!semi && has_side_effects(*apply->left)) return;  // its writes would then come after the reads of the right side
  if (apply->right->op == PlanOp::kArgument || reads_any_of(apply->right, apply->left->available) ||
      !is_deterministic(*apply->right))
    return;
  if (semi) {
    apply->as<PlanApply>().once = true;
    return;
  }
  drop_available(apply->right, apply->left->available);
  PlanNode* right = apply->right;
  draft_.replace(link, draft_.node<PlanCartesianProduct>(), apply->left, apply->available, apply->estimated_rows);
  (*link)->right = right;
}

}  // namespace graft::cypher
