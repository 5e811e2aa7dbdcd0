#include <algorithm>
#include <numeric>

#include "cypher/expression/accumulator.h"
#include "cypher/expression/data_error.h"
#include "cypher/expression/evaluators.h"
#include "cypher/expression/kernels.h"
#include "cypher/expression/mentions.h"
#include "cypher/expression/row_key.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

constexpr int kMaxExpressionDepth = 3000;

class RowByRow final : public Evaluator {
 public:
  explicit RowByRow(EvaluatorPtr expression) : expression_(std::move(expression)) {}
  Value eval(const Frame& frame) override { return expression_->eval(frame); }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    Evaluator::eval_rows(frame, rows, out);
    out->box();
  }
  Slot plain_slot() const override { return expression_->plain_slot(); }
  const Value* constant() const override { return expression_->constant(); }

 private:
  EvaluatorPtr expression_;
};

}  // namespace

void Evaluator::eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) {
  std::vector<Value>& values = out->set_values();
  values.resize(rows.size());
  Frame at = frame;
  for (size_t i = 0; i < rows.size(); ++i) {
    QueryContext::tick();
    at.row = rows[i];
    values[i] = eval(at);
    if (!values[i].fits_word() && (i == 0 || values[i].address() != values[i - 1].address()))
      frame.context.note_long_in_column(values[i], frame.batch);
  }
  out->unbox();
}

void UndecidedRows::start(std::span<const uint32_t> rows) {
  rows_.assign(rows.begin(), rows.end());
  places_.resize(rows.size());
  std::iota(places_.begin(), places_.end(), 0);
}

void finish_rows(size_t rows, Column* out) {
  if (out->form() == Column::Form::kUnset) out->set_values();
  out->resize(static_cast<uint32_t>(rows));
  if (std::ranges::count(out->nulls(), 1) == 0) out->nulls().clear();
  out->unbox();
}

std::span<const graph::NodeId> nodes_at(const Column& column, std::span<const uint32_t> rows,
                                        std::vector<graph::NodeId>* scratch) {
  if (column.form() == Column::Form::kNodes) return column.ids_at(rows, scratch);
  scratch->clear();
  for (const uint32_t row : rows) scratch->push_back(column.node(row));
  return *scratch;
}

EvaluatorPtr Compiler::compile(const Expr& expression) {
  if (++depth_ > kMaxExpressionDepth) {
    throw QueryError{ErrorCode::kSyntax, "The expression is nested too deeply", expression.position};
  }
  const uint64_t varying_before = varying_parts_;
  EvaluatorPtr evaluator = dispatch(expression);
  if (expression.shared_with != nullptr) evaluator = with_shared_results(expression, std::move(evaluator));
  --depth_;
  varying_parts_ += may_vary_by_row(expression, *evaluator) ? 1 : 0;
  // The transaction's clock changes between the batches of a statement.
  const bool invariant = varying_parts_ == varying_before && evaluator->constant() == nullptr && has_row() &&
                         !context_.options().row_by_row && context_.options().batches == nullptr;
  return invariant ? make_invariant(std::move(evaluator)) : std::move(evaluator);
}

std::vector<EvaluatorPtr> Compiler::compile_all(const std::vector<Expr*>& expressions) {
  std::vector<EvaluatorPtr> evaluators;
  evaluators.reserve(expressions.size());
  for (const Expr* e : expressions) evaluators.push_back(compile_or_null(e));
  return evaluators;
}

EvaluatorPtr Compiler::compile_with_local(const Expr* expression, Slot local) {
  return compile_with_locals(expression, local, kNoSlot);
}

EvaluatorPtr Compiler::compile_with_locals(const Expr* expression, Slot first, Slot second) {
  if (expression == nullptr) return nullptr;
  size_t before = locals_.size();
  locals_.push_back(first);
  if (second != kNoSlot) locals_.push_back(second);
  EvaluatorPtr evaluator = compile(*expression);
  locals_.resize(before);
  return evaluator;
}

EvaluatorPtr Compiler::compile_step(const Expr& reduce, const uint64_t* rounds) {
  const Expr& step = *reduce.children[2];
  taking_.merge(last_reads(step, reduce.slot));
  if (only_appends(step, reduce.slot)) rounds_[reduce.slot] = rounds;
  return compile_with_locals(&step, reduce.slot, reduce.slot2);
}

const uint64_t* Compiler::rounds_of(Slot accumulator) const {
  const auto found = rounds_.find(accumulator);
  return found == rounds_.end() ? nullptr : found->second;
}

bool Compiler::is_local(Slot slot) const { return std::find(locals_.begin(), locals_.end(), slot) != locals_.end(); }

EvaluatorPtr Compiler::dispatch(const Expr& e) {
  switch (e.kind) {
    case ExprKind::kLiteral:
    case ExprKind::kParameter:
    case ExprKind::kVariable: return make_leaf(*this, e);
    case ExprKind::kProperty:
    case ExprKind::kIndex:
    case ExprKind::kSlice:
    case ExprKind::kHasLabels:
    case ExprKind::kHasType: return make_access(*this, e);
    case ExprKind::kList:
    case ExprKind::kMap:
    case ExprKind::kMapProjection: return make_constructor(*this, e);
    case ExprKind::kRecheck:
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kXor:
    case ExprKind::kNot:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull: return make_boolean(*this, e);
    case ExprKind::kEqual:
    case ExprKind::kNotEqual:
    case ExprKind::kLess:
    case ExprKind::kLessEqual:
    case ExprKind::kGreater:
    case ExprKind::kGreaterEqual:
    case ExprKind::kIn: return make_comparison(*this, e);
    case ExprKind::kRegexMatch: return make_regex(*this, e);
    case ExprKind::kIsTyped:
    case ExprKind::kIsNotTyped:
    case ExprKind::kIsNormalized:
    case ExprKind::kIsNotNormalized: return make_type_test(*this, e);
    case ExprKind::kFunction: return make_call(*this, e);
    case ExprKind::kCase: return make_case(*this, e);
    case ExprKind::kListComprehension:
    case ExprKind::kAll:
    case ExprKind::kAny:
    case ExprKind::kNone:
    case ExprKind::kSingle:
    case ExprKind::kMapComprehension:
    case ExprKind::kReduce: return make_comprehension(*this, e);
    case ExprKind::kPatternComprehension:
    case ExprKind::kPatternExpression:
    case ExprKind::kExists:
    case ExprKind::kCountSubquery:
    case ExprKind::kCollectSubquery:
    case ExprKind::kShortestPath:
      if (subqueries_ == nullptr || e.plan == nullptr)
        throw QueryError{ErrorCode::kSemantic, "A subquery or pattern cannot be used here", e.position};
      return subqueries_->make_subquery(*this, e);
    case ExprKind::kPath:
    case ExprKind::kUniqueRelationships: return make_path(*this, e);
    case ExprKind::kCountStar: throw QueryError{ErrorCode::kSemantic, "count(*) cannot be used here", e.position};
    default: return make_arithmetic(*this, e);
  }
}

EvaluatorPtr compile(SubqueryFactory* subqueries, QueryContext& context, const Expr& expression,
                     std::vector<Slot> locals) {
  EvaluatorPtr evaluator = Compiler(subqueries, context, std::move(locals)).compile(expression);
  return context.options().row_by_row ? std::make_unique<RowByRow>(std::move(evaluator)) : std::move(evaluator);
}

int truth(const Value& value) {
  if (value.type() == ValueType::kBoolean) return value.as_boolean() ? 1 : 0;
  if (value.is_null()) return -1;
  if (value.type() == ValueType::kList) return value.list_size() > 0 ? 1 : 0;  // as in Neo4j
  throw_type("Boolean", value);
}

Value from_truth(int t) { return t < 0 ? Value() : Value::boolean(t != 0); }

void to_booleans(Column* column) {
  if (column->form() == Column::Form::kBooleans) return;
  for (Value& value : column->box()) value = from_truth(truth(value));
  column->unbox();
  if (column->form() == Column::Form::kBooleans) return;
  const uint32_t nulls = column->size();
  column->set_words(Column::Form::kBooleans, 0);
  column->resize(nulls);
}

// Returns false if the expression has variables of its own, which are no columns.
static bool add_columns(const Expr* e, SlotSet* slots) {
  if (e == nullptr) return true;
  if (e->kind == ExprKind::kVariable) slots->insert(e->slot);
  else if (e->slot != kNoSlot || e->pattern != nullptr || e->query != nullptr || e->labels != nullptr) return false;
  return e->plan == nullptr && std::ranges::all_of(e->children, [&](const Expr* c) { return add_columns(c, slots); });
}

Predicate::Predicate(SubqueryFactory* subqueries, QueryContext& context, const std::vector<Expr*>& conjuncts,
                     const std::vector<Slot>& locals) {
  for (const Expr* e : conjuncts) {
    conjuncts_.push_back({compile(subqueries, context, *e, locals), e->defers_errors, !has_volatile_call(e)});
    SlotSet slots;
    if (!e->defers_errors || e->kind != ExprKind::kEqual || !locals.empty() || !add_columns(e->children[1], &slots))
      continue;
    conjuncts_.back().key = compile(subqueries, context, *e->children[1]);
    conjuncts_.back().key_slots.assign(slots.begin(), slots.end());
  }
}

bool Predicate::all_hold(std::span<const Conjunct> conjuncts, const Frame& frame) {
  HeldError own, deferred;
  bool defers = false;
  for (const Conjunct& conjunct : conjuncts) {
    bool accepts = true;
    defers |= !(conjunct.defers_errors ? deferred : own).attempt([&] {
      accepts = truth(conjunct.evaluator->eval(frame)) == 1;
    });
    if (!accepts) return false;
  }
  own.throw_if_any();
  if (defers) frame.context.note_deferred_error();
  return true;
}

bool Predicate::holds(const Frame& frame) const { return all_hold(conjuncts_, frame); }

void Predicate::filter(const Frame& frame, std::vector<uint32_t>* rows) const {
  std::span<const Conjunct> rest = conjuncts_;
  const auto filter_batch = [&] {
    rest[0].evaluator->eval_rows(frame, *rows, &values_);
    to_booleans(&values_);
    rows->resize(keep_true_rows(values_, *rows));
  };
  for (; !rest.empty() && !rows->empty(); rest = rest.subspan(1)) {
    if (rest.size() == 1 && !rest[0].defers_errors) return filter_batch();  // nothing is left that could decide
    if (!rest[0].in_batches || !HeldError().attempt(filter_batch)) break;
  }
  if (rest.empty()) return;
  std::optional<RowKey> last_key;
  bool key_fails = false;
  std::erase_if(*rows, [&](uint32_t row) {
    QueryContext::tick();
    const Frame at{frame.context, frame.batch, row, frame.locals};
    if (RowKey key(*frame.batch, row, rest[0].key_slots); rest[0].key != nullptr && key != last_key) {
      key_fails = !HeldError().attempt([&] { rest[0].key->eval(at); });
      last_key = std::move(key);
    }
    if (key_fails) frame.context.note_deferred_error();
    return !all_hold(rest.subspan(key_fails ? 1 : 0), at);
  });
}

}  // namespace graft::cypher
