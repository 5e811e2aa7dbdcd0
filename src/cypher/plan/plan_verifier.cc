#include "cypher/plan/plan_verifier.h"

#include <absl/container/flat_hash_set.h>

#include "base/work_meter.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

bool needs_writing_statement(const PlanNode& node) {
  if (node.op == PlanOp::kProcedureCall) return static_cast<const PlanProcedureCall&>(node).procedure->effects.writes();
  return node.op != PlanOp::kForeach && has_trait(node, OperatorTraits::kSideEffects);
}

// Uses work lists, because plans and expressions can be deep, and can share their parts.
class PlanVerifier {
 public:
  PlanVerifier(const Plan& plan, bool writes) : plan_(plan), writes_(writes), by_id_(plan.node_count) {}

  void run() {
    GRAFT_CHECK(plan_.root->op == PlanOp::kProduceResults || plan_.root->op == PlanOp::kEmptyResult);
    add(plan_.root.get());
    while (!operators_.empty() || !expressions_.empty()) {
      if (expressions_.empty()) verify(*pop(&operators_));
      else verify(*pop(&expressions_));
    }
  }

 private:
  template <class T>
  static T pop(std::vector<T>* list) {
    const T last = list->back();
    list->pop_back();
    return last;
  }

  void add(const PlanNode* node) {
    if (node == nullptr) return;
    GRAFT_CHECK(node->id >= 0 && node->id < plan_.node_count);
    const PlanNode* const earlier = std::exchange(by_id_[node->id], node);
    GRAFT_CHECK(earlier == nullptr || earlier == node);
    if (earlier == nullptr) operators_.push_back(node);
  }
  void add(const Expr* expression) {
    if (expression != nullptr && (expression->children.empty() || seen_.insert(expression).second))
      expressions_.push_back(expression);
  }

  void verify(const PlanNode& node) {
    WorkMeter::steps(1 + node.available.size());
    GRAFT_CHECK((node.left != nullptr) == (node.op >= kFirstUnaryOp));
    GRAFT_CHECK((node.right != nullptr) == (node.op >= kFirstBinaryOp) || node.op == PlanOp::kMemoize);
    GRAFT_CHECK(writes_ ? node.op != PlanOp::kMemoize : !needs_writing_statement(node));
    for (const Slot slot : node.available) GRAFT_CHECK(is_slot(slot));
    add(node.left.get());
    add(node.right.get());
    each_expression(node, [this](const Expr* expression) { add(expression); });
  }
  void verify(const Expr& expression) {
    WorkMeter::steps(1);
    GRAFT_CHECK(expression.kind != ExprKind::kVariable || is_slot(expression.slot));
    add(expression.plan.get());
    for (const Expr* child : expression.children) add(child);
  }
  bool is_slot(Slot slot) const { return slot >= 0 && slot < std::ssize(plan_.slots); }

  const Plan& plan_;
  const bool writes_;
  std::vector<const PlanNode*> by_id_, operators_;
  std::vector<const Expr*> expressions_;
  absl::flat_hash_set<const Expr*> seen_;
};

}  // namespace

void verify_plan(const Plan& plan, Effects effects) { PlanVerifier(plan, effects.writes()).run(); }

}  // namespace graft::cypher
