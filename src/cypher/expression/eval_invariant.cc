
#include "cypher/expression/evaluators.h"
#include "cypher/functions/registry.h"

namespace graft::cypher {

// An expression such as `$start + duration({days: 7})` has the same value in all rows, and is evaluated once.

namespace {

class Invariant final : public Evaluator {
 public:
  explicit Invariant(EvaluatorPtr expression) : expression_(std::move(expression)) {}

  // The expression is first evaluated when a row needs its value, because the evaluation may fail.
  graph::Value eval(const Frame& frame) override {
    graph::Value value = expression_->eval(frame);
    if (!std::exchange(evaluated_, true) && is_small(value)) expression_ = make_constant(value);
    return value;
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    if (!evaluated_ && rows.size() > 1) eval(frame);
    expression_->eval_rows(frame, rows, out);
  }
  const graph::Value* constant() const override { return expression_->constant(); }
  bool select_item(int64_t item) override { return expression_->select_item(item); }

 private:
  static bool is_small(const graph::Value& value) {
    using enum graph::ValueType;
    return value.fits_word() || value.type() == kDuration || value.type() == kDateTime || value.type() == kPoint;
  }

  EvaluatorPtr expression_;
  bool evaluated_ = false;
};

}  // namespace

bool may_vary_by_row(const Expr& e, const Evaluator& compiled) {
  using enum graph::ValueType;
  // Some evaluators read the accumulator of a reduce() directly, without compiling that operand.
  if (std::ranges::any_of(e.children, [](const Expr* c) { return c != nullptr && c->kind == ExprKind::kVariable; }))
    return true;
  if (e.kind == ExprKind::kParameter) {  // an entity in a parameter may change
    const graph::ValueType type = compiled.constant()->type();
    return type == kNode || type == kRelationship || type == kPath || type == kList || type == kMap;
  }
  if (e.kind != ExprKind::kFunction)
    return e.kind == ExprKind::kVariable || e.kind == ExprKind::kRecheck || e.plan != nullptr;
  return e.function == nullptr || !e.function->built_in || e.function->effects.stability == Stability::kNever ||
         e.function->effects.reads == GraphReach::kAnything;
}

EvaluatorPtr make_invariant(EvaluatorPtr expression) { return std::make_unique<Invariant>(std::move(expression)); }

}  // namespace graft::cypher
