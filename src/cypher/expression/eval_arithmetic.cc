#include "cypher/expression/arithmetic.h"
#include "cypher/expression/evaluators.h"
#include "cypher/expression/kernels.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

using UnaryOperation = Value (*)(const Value&);

// The memory that the operand takes in a concatenation, which shares the parts of a list's items.
size_t heap_length(const Value& v) {
  if (v.type() == ValueType::kList) return bytes_to_copy(v);
  return v.type() == ValueType::kString || v.type() == ValueType::kPath ? v.heap_bytes() : 0;
}

bool joins_lists(BinaryOperation operation, const Value& a, const Value& b) {
  const bool left = a.type() == ValueType::kList, right = b.type() == ValueType::kList;
  if (operation == add) return (left || right) && !a.is_null() && !b.is_null();
  return operation == concatenate && left && right;
}

class Binary final : public Evaluator {
 public:
  Binary(EvaluatorPtr left, EvaluatorPtr right, ExprKind kind, BinaryOperation operation, bool right_first)
      : left_(std::move(left)),
        right_(std::move(right)),
        kind_(kind),
        operation_(operation),
        right_first_(right_first) {}
  Value eval(const Frame& frame) override {
    if (right_first_) {
      const Value b = right_.evaluator().eval(frame);
      return operate(frame.context, operation_, left_->eval(frame), b);
    }
    Value a = left_->eval(frame);
    return operate(frame.context, operation_, std::move(a), right_.evaluator().eval(frame));
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    left_->eval_rows(frame, rows, out);
    right_.apply(
        frame, rows, out, [&](Column* left, Column* right) { return compute_words(kind_, left, right); },
        [&](Value a, const Value& b) { return operate(frame.context, operation_, std::move(a), b); });
  }

 private:
  EvaluatorPtr left_;
  RightOperand right_;
  ExprKind kind_;
  BinaryOperation operation_;
  bool right_first_;  // see last_reads()
};

class Unary final : public Evaluator {
 public:
  Unary(EvaluatorPtr child, UnaryOperation operation) : child_(std::move(child)), operation_(operation) {}
  Value eval(const Frame& frame) override { return operation_(child_->eval(frame)); }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    child_->eval_rows(frame, rows, out);
    if (operation_ == negate && negate_words(out)) return;
    for (Value& value : out->box()) value = operation_(value);
    out->unbox();
  }

 private:
  EvaluatorPtr child_;
  UnaryOperation operation_;
};

BinaryOperation operation_of(const Expr& e) {
  switch (e.kind) {
    case ExprKind::kAdd: return add;
    case ExprKind::kSubtract: return subtract;
    case ExprKind::kMultiply: return multiply;
    case ExprKind::kDivide: return divide;
    case ExprKind::kModulo: return modulo;
    case ExprKind::kPower: return power;
    case ExprKind::kConcat: return concatenate;
    case ExprKind::kStartsWith: return starts_with;
    case ExprKind::kEndsWith: return ends_with;
    case ExprKind::kContains: return contains;
    default: throw QueryError{ErrorCode::kInternal, "An expression of an unknown kind", e.position};
  }
}

}  // namespace

Value operate(QueryContext& context, BinaryOperation operation, Value a, const Value& b) {
  constexpr size_t kLong = size_t{1} << 20;
  const bool has_bytes = a.type() == ValueType::kBytes || b.type() == ValueType::kBytes;
  if (has_bytes && (operation == add || operation == concatenate))
    return operate(context, operation, bytes_as_list(context, a), bytes_as_list(context, b));
  const bool adds = operation == add || (operation == concatenate && a.type() == b.type());
  if (adds && add_in_place(context, &a, b)) {
    context.note_long(a);
    return a;
  }
  const size_t bytes = heap_length(a) + heap_length(b);
  if (bytes > 0) context.room_for(bytes);  // the result may be as long as both together
  if (bytes > kLong && joins_lists(operation, a, b)) return join_lists(context, a, b);
  return operation(a, b);
}

EvaluatorPtr make_arithmetic(Compiler& compiler, const Expr& e) {
  if (e.kind == ExprKind::kNegate) return std::make_unique<Unary>(compiler.compile(*e.children[0]), negate);
  if (e.kind == ExprKind::kPlus) return std::make_unique<Unary>(compiler.compile(*e.children[0]), unary_plus);
  BinaryOperation operation = operation_of(e);
  auto binary = std::make_unique<Binary>(compiler.compile(*e.children[0]), compiler.compile(*e.children[1]), e.kind,
                                         operation, compiler.takes(e));
  return with_text_comparison(compiler, e, std::move(binary));
}

}  // namespace graft::cypher
