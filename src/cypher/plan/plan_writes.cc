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

}  // namespace graft::cypher
