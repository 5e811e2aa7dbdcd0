// Compares a stored property with a constant string where it lies, without decoding or copying it.

#include <optional>
#include <tuple>

#include "cypher/expression/evaluators.h"
#include "cypher/functions/entities.h"
#include "graph/pages/text_comparer.h"

namespace graft::cypher {

namespace {

// The orders of the property for which the operator holds. Returns 0 for other operators.
uint32_t accepted_text_orders(ExprKind kind, bool constant_first) {
  using enum graph::TextComparer::Order;
  uint32_t less = kLess, greater = kExtension | kGreater;
  if (constant_first) std::swap(less, greater);
  switch (kind) {
    case ExprKind::kEqual: return kEqual;
    case ExprKind::kNotEqual: return less | greater;
    case ExprKind::kLess: return less;
    case ExprKind::kLessEqual: return less | kEqual;
    case ExprKind::kGreater: return greater;
    case ExprKind::kGreaterEqual: return greater | kEqual;
    case ExprKind::kStartsWith: return constant_first ? 0 : kEqual | kExtension;
    default: return 0;
  }
}

class TextComparison final : public Evaluator {
 public:
  TextComparison(EvaluatorPtr general, Slot subject, std::string key, graph::Value text, uint32_t accepted)
      : general_(std::move(general)),
        subject_(subject),
        key_(LateToken::kPropertyKey, std::move(key)),
        text_(std::move(text)),
        accepted_(accepted) {}

  graph::Value eval(const Frame& frame) override { return general_->eval(frame); }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Column& subjects = frame.batch->column(subject_);
    if (!subjects.has_ids() || frame.context.has_deleted() || key_.find(frame.context) >= graph::kMaxPropertyKeys)
      return general_->eval_rows(frame, rows, out);
    if (!comparer_) comparer_.emplace(text_.as_string(), accepted_);
    uint64_t* const results = out->set_words(Column::Form::kBooleans, rows.size());
    reader(frame.context, subjects).compare(subjects.ids_at(rows, &ids_), *comparer_, results, &out->nulls());
  }

 private:
  graph::PropertyReader& reader(QueryContext& context, const Column& subjects) {
    const auto entity =
        subjects.form() == Column::Form::kNodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
    const auto source = std::tuple(context.ground_changes(), entity, key_.find(context));
    if (!reader_ || reader_source_ != source) reader_.emplace(context.view(), entity, std::get<2>(source), true);
    reader_source_ = source;
    return *reader_;
  }

  EvaluatorPtr general_;
  Slot subject_;
  LateToken key_;
  graph::Value text_;
  uint32_t accepted_;
  std::optional<graph::TextComparer> comparer_;
  std::optional<graph::PropertyReader> reader_;
  std::tuple<uint64_t, graph::EntityKind, graph::PropertyKeyId> reader_source_;
  std::vector<uint64_t> ids_;
};

}  // namespace

EvaluatorPtr with_text_comparison(Compiler& compiler, const Expr& e, EvaluatorPtr general) {
  const bool constant_first = e.children[0]->kind != ExprKind::kProperty;
  const Expr &property = *e.children[constant_first ? 1 : 0], &constant = *e.children[constant_first ? 0 : 1];
  const uint32_t accepted = accepted_text_orders(e.kind, constant_first);
  if (accepted == 0 || property.kind != ExprKind::kProperty) return general;
  const Expr& subject = *property.children[0];
  if (subject.kind != ExprKind::kVariable || compiler.is_local(subject.slot)) return general;
  if (constant.kind != ExprKind::kLiteral && constant.kind != ExprKind::kParameter) return general;
  graph::Value text =
      constant.kind == ExprKind::kLiteral ? constant.literal : compiler.context().parameter(constant.name);
  if (text.type() != graph::ValueType::kString) return general;
  return std::make_unique<TextComparison>(std::move(general), subject.slot, property.name, std::move(text), accepted);
}

}  // namespace graft::cypher
