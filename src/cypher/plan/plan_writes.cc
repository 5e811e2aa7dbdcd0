#include "cypher/plan/plan_writes.h"

#include "cypher/plan/operator_traits.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {

bool writes_itself(const PlanNode& node) {
  if (node.op != PlanOp::kProcedureCall) return has_trait(node, OperatorTraits::kWrites);
  return static_cast<const PlanProcedureCall&>(node).procedure->mode != ProcedureMode::kRead;
}

bool may_write(const PlanNode& plan) {
  if (writes_itself(plan)) return true;
  return (plan.left != nullptr && may_write(*plan.left)) || (plan.right != nullptr && may_write(*plan.right));
}

bool calls_batches(const PlanNode& node) {
  return node.op == PlanOp::kProcedureCall && static_cast<const PlanProcedureCall&>(node).procedure->runs_batches;
}

bool begins_with_batches(const PlanNode& plan) {
  const PlanNode* first = nullptr;
  for (const PlanNode* node = &plan; node != nullptr; node = node->left) {
    if (calls_batches(*node)) first = node;
  }
  return first != nullptr && (first->left == nullptr || !may_write(*first->left));
}

}  // namespace graft::cypher
