#include <algorithm>

#include "cypher/expression/evaluators.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

using graph::Value;

namespace {

class Constant final : public Evaluator {
 public:
  // lasting: the plan or the parameters hold the value, so columns may point into it.
  Constant(Value value, bool lasting) : value_(std::move(value)), lasting_(lasting) {}
  Value eval(const Frame&) override { return value_; }
  void eval_rows(const Frame&, std::span<const uint32_t> rows, Column* out) override {
    const bool short_text = lasting_ && value_.type() == graph::ValueType::kString &&
                            value_.as_string().size() <= graph::kMaxWordStringBytes;
    if (!short_text && (!value_.fits_word() || value_.is_null() || graph::is_foreign(value_)))
      return out->set_values().resize(rows.size(), value_);
    std::fill_n(out->set_words(Column::form_of(value_.type()), rows.size()), rows.size(),
                short_text ? graph::string_word(value_.as_string()) : value_.word());
  }
  const Value* constant() const override { return &value_; }

 private:
  Value value_;
  bool lasting_;
};

class ColumnRead final : public Evaluator {
 public:
  explicit ColumnRead(Slot slot) : slot_(slot) {}
  Value eval(const Frame& frame) override { return frame.batch->column(slot_).get(frame.row); }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Column& column = frame.batch->column(slot_);
    const auto count = static_cast<uint32_t>(rows.size());
    out->clear();
    if (column.form() == Column::Form::kUnset || rows.empty()) return out->set_values().resize(count);
    if (rows.back() - rows.front() + 1 == count) out->append_range(column, rows.front(), count, 0);
    else out->append(column, rows, 0);
  }
  Slot plain_slot() const override { return slot_; }

 private:
  Slot slot_;
};

class LocalRead final : public Evaluator {
 public:
  explicit LocalRead(Slot slot) : slot_(static_cast<size_t>(slot)) {}
  Value eval(const Frame& frame) override { return frame.locals[slot_]; }

 private:
  size_t slot_;
};

class LocalTake final : public Evaluator {
 public:
  explicit LocalTake(Slot slot) : slot_(static_cast<size_t>(slot)) {}
  Value eval(const Frame& frame) override { return std::move(frame.locals[slot_]); }

 private:
  size_t slot_;
};

}  // namespace

EvaluatorPtr make_constant(Value value) { return std::make_unique<Constant>(std::move(value), false); }

EvaluatorPtr make_leaf(Compiler& compiler, const Expr& e) {
  if (e.kind == ExprKind::kLiteral) return std::make_unique<Constant>(e.literal, true);
  if (e.kind == ExprKind::kParameter) return std::make_unique<Constant>(compiler.context().parameter(e.name), true);
  if (compiler.takes(e)) return std::make_unique<LocalTake>(e.slot);
  if (compiler.is_local(e.slot)) return std::make_unique<LocalRead>(e.slot);
  if (!compiler.has_row())
    throw QueryError{ErrorCode::kSemantic, "Variable `" + e.name + "` cannot be used here", e.position};
  return std::make_unique<ColumnRead>(e.slot);
}

}  // namespace graft::cypher
