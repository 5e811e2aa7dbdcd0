#include "cypher/plan/plan_writes.h"

#include "cypher/plan/operator_traits.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {

bool has_own_side_effects(const PlanNode& node) {
  if (node.op != PlanOp::kProcedureCall) return has_trait(node, OperatorTraits::kSideEffects);
  return node.as<PlanProcedureCall>().procedure->mode != ProcedureMode::kRead;
}

bool has_side_effects(const PlanNode& plan) {
  if (has_own_side_effects(plan)) return true;
  return (plan.left != nullptr && has_side_effects(*plan.left)) ||
         (plan.right != nullptr && has_side_effects(*plan.right));
}

bool calls_batches(const PlanNode& node) {
  return node.op == PlanOp::kProcedureCall && node.as<PlanProcedureCall>().procedure->runs_batches;
}

bool begins_with_batches(const PlanNode& plan) {
  const PlanNode* first = nullptr;
  for (const PlanNode* node = &plan; node != nullptr; node = node->left) {
    if (calls_batches(*node)) first = node;
  }
  return first != nullptr && (first->left == nullptr || !has_side_effects(*first->left));
}

}  // namespace graft::cypher
