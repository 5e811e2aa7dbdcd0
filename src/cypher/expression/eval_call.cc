// Calls of scalar functions. Nulls and types are checked here for all of them.

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <optional>

#include "base/error_detail.h"
#include "cypher/expression/evaluators.h"
#include "cypher/expression/kernels.h"
#include "cypher/expression/vector_call.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/registry.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

std::string type_words(TypeMask mask) {
  static constexpr ValueType kTypes[] = {
      ValueType::kBoolean,   ValueType::kString, ValueType::kInteger,       ValueType::kFloat,    ValueType::kDate,
      ValueType::kLocalTime, ValueType::kTime,   ValueType::kLocalDateTime, ValueType::kDateTime, ValueType::kDuration,
      ValueType::kPoint,     ValueType::kNode,   ValueType::kRelationship,  ValueType::kMap,      ValueType::kList,
      ValueType::kPath,      ValueType::kVector, ValueType::kUuid};
  std::string out;
  for (ValueType type : kTypes) {
    if ((mask & type_mask(type)) == 0) continue;
    if (!out.empty()) out += ", ";
    out += graph::type_name(type);
  }
  return out;
}

class Call final : public Evaluator {
 public:
  Call(const FunctionInfo& function, std::vector<EvaluatorPtr> arguments, Position position, bool keeps_results)
      : function_(function),
        arguments_(std::move(arguments)),
        position_(position),
        checked_(arguments_.size(), ValueType::kNull) {
    GRAFT_CHECK(!function.sees_null || (function.kernel == nullptr && function.item_kernel == nullptr));
    remembers_ = keeps_results && !function.returns_view;  // keeping a view would prevent appending in place
    invariant_ = keeps_results && function.effects.stability != Stability::kNever && !arguments_.empty() &&
                 std::all_of(arguments_.begin(), arguments_.end(),
                             [](const EvaluatorPtr& a) { return a->constant() != nullptr; });
  }

  Value eval(const Frame& frame) override {
    if (!invariant_) return call(frame);
    const bool follows_graph = function_.effects.reads > GraphReach::kIdentity;
    const uint64_t now = follows_graph ? frame.context.graph_generation() : 0;
    if (known_in_ != now) {
      value_ = call(frame);
      known_in_ = now;
    }
    return value_;
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    if (invariant_ || arguments_.empty()) return Evaluator::eval_rows(frame, rows, out);
    columns_.resize(arguments_.size() + (item_.is_null() ? 0 : 1));
    if (function_.vector_kernel != nullptr) {
      if (vectors_ == nullptr) vectors_ = std::make_unique<VectorCall>(function_, arguments_);
      if (vectors_->run(frame, rows, columns_, out)) return;
    }
    Values values(arguments_.size());
    absl::InlinedVector<size_t, 4> varying;
    for (size_t i = 0; i < arguments_.size(); ++i) {
      if (const Value* constant = arguments_[i]->constant()) {
        values[i] = *constant;
      } else {
        if (vectors_ == nullptr) arguments_[i]->eval_rows(frame, rows, &columns_[i]);
        varying.push_back(i);
      }
    }
    if (run_on_words(frame, rows, out)) return;
    std::vector<Value>& results = out->set_values();
    results.resize(rows.size());
    for (uint32_t row = 0; row < rows.size(); ++row) {
      frame.context.tick();
      for (const size_t i : varying) values[i] = columns_[i].take(row);
      results[row] = item_of(frame, call_with(frame, values));
      if (results[row].type() == ValueType::kMap) frame.context.note_long_in_column(results[row], frame.batch);
    }
    out->unbox();
  }

  bool select_item(int64_t index) override {
    if (function_.item_kernel == nullptr || !item_.is_null()) return false;
    item_ = Value::integer(index);
    return true;
  }

 private:
  using Values = absl::InlinedVector<Value, 4>;

  Value call(const Frame& frame) {
    Values values(arguments_.size());
    for (size_t i = 0; i < values.size(); ++i) values[i] = arguments_[i]->eval(frame);
    return item_of(frame, call_with(frame, values));
  }

  Value item_of(const Frame& frame, Value result) const {
    return item_.is_null() ? std::move(result) : element_of(frame.context, result, item_);
  }

  // A constant's column is filled once, and only for a kernel. The first argument's is replaced by the result.
  bool run_on_words(const Frame& frame, std::span<const uint32_t> rows, Column* out) {
    const Kernel kernel = item_.is_null() ? function_.kernel : function_.item_kernel;
    if (kernel == nullptr) return false;
    for (size_t i = 0; i < arguments_.size(); ++i) {
      if (arguments_[i]->constant() != nullptr && (i == 0 || columns_[i].size() < rows.size()))
        arguments_[i]->eval_rows(frame, rows, &columns_[i]);
    }
    if (!item_.is_null() && columns_.back().size() < rows.size())
      std::fill_n(columns_.back().set_words(Column::Form::kIntegers, rows.size()), rows.size(), item_.word());
    if (!run_kernel(kernel, columns_.data(), std::span(columns_).subspan(1))) return false;
    std::swap(*out, columns_[0]);
    QueryContext::tick();
    return true;
  }

  Value call_with(const Frame& frame, Values& values) {
    const bool has_null = std::any_of(values.begin(), values.end(), [](const Value& v) { return v.is_null(); });
    if (has_null && !function_.sees_null) return {};  // regardless of the other arguments
    if (!last_values_.empty() && std::equal(values.begin(), values.end(), last_values_.begin(), same))
      return last_result_;
    for (size_t i = 0; i < values.size(); ++i) {
      if (values[i].type() == ValueType::kString) frame.context.reads(values[i].as_string().size());
      if (values[i].type() == checked_[i]) continue;
      if (values[i].type() == ValueType::kBytes && (allowed(i) & (kListMask | kBytesMask)) == kListMask)
        values[i] = bytes_as_list(frame.context, values[i]);
      check(values[i], i);
      checked_[i] = values[i].type();
    }
    // Only Cypher's own functions read entities through entities.h, which knows the other graphs.
    if (!function_.built_in && function_.effects.reads != GraphReach::kNothing)
      refuse_foreign_arguments(frame.context, values, function_.name);
    Value result = function_.call != nullptr ? function_.call(frame.context, values)
                                             : function_.stored_call(frame.context, values);
    remember(values, result);
    const bool large = (result.type() == ValueType::kList && result.list_size() > kLarge) ||
                       (result.type() == ValueType::kString && result.as_string().size() > kLarge);
    if (large) {
      frame.context.note_long(result);
      frame.context.check();  // a few hundred calls may take long
    }
    return result;
  }

  // nodes(p)[i], split(text, ',')[i]: keeps a long result for the next row, which often has the same arguments.
  void remember(const Values& values, const Value& result) {
    constexpr size_t kWorthKeeping = 64;
    const bool keep = function_.effects.stability == Stability::kForever && result.type() == ValueType::kList &&
                      result.list_size() >= kWorthKeeping && remembers_;
    if (!keep && last_values_.empty()) return;
    last_values_ = keep ? values : Values();
    last_result_ = keep ? result : Value();
  }

  // Compares addresses only, not contents.
  static bool same(const Value& a, const Value& b) {
    if (a.type() != b.type()) return false;
    switch (a.type()) {
      case ValueType::kList:
      case ValueType::kMap:
      case ValueType::kPath: return a.address() == b.address();
      case ValueType::kString:
        return a.as_string().data() == b.as_string().data() ||
               (a.as_string().size() < 16 && a.as_string() == b.as_string());
      default: return identical(a, b);
    }
  }

  static constexpr size_t kLarge = 10'000;

  TypeMask allowed(size_t i) const {
    return function_.argument_types.empty()
               ? kAnyMask
               : function_.argument_types[std::min(i, function_.argument_types.size() - 1)];
  }

  void check(const Value& value, size_t i) const {
    if (value.is_null()) return;
    TypeMask actual = type_mask(value.type());
    if ((allowed(i) & actual) != 0 || (actual == kIntegerMask && (allowed(i) & kFloatMask) != 0)) return;
    throw QueryError{ErrorCode::kType,
                     "Invalid input for function '" + function_.name + "()': expected " + type_words(allowed(i)) +
                         " but was " + std::string(graph::type_name(value.type())) + ", as in " + function_.signature,
                     position_, std::nullopt, ErrorDetail::kInvalidInput};
  }

  const FunctionInfo& function_;
  std::vector<EvaluatorPtr> arguments_;
  std::vector<Column> columns_;          // of the arguments, and then of item_
  Value item_;                           // the index of the result's item that is wanted; null: the whole result
  std::unique_ptr<VectorCall> vectors_;  // evaluates the arguments, if the function has a vector kernel
  Position position_;
  absl::InlinedVector<ValueType, 4> checked_;  // for each argument, the last type that was accepted
  bool invariant_ = false;  // the same for every row: called when the first row needs it, and again after a write
  std::optional<uint64_t> known_in_;  // the generation of the graph that value_ was read from
  bool remembers_ = false;
  Value value_;
  Values last_values_;  // the arguments of last_result_; empty: there is none
  Value last_result_;
};

// The first argument that is not null. Later ones are not evaluated.
class Coalesce final : public Evaluator {
 public:
  explicit Coalesce(std::vector<EvaluatorPtr> arguments) : arguments_(std::move(arguments)) {}

  Value eval(const Frame& frame) override {
    for (const EvaluatorPtr& argument : arguments_) {
      Value value = argument->eval(frame);
      if (!value.is_null()) return value;
    }
    return {};
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    arguments_[0]->eval_rows(frame, rows, out);
    if (out->form() != Column::Form::kValues && !out->has_ids() && out->nulls().empty()) return;
    open_.start(rows);
    open_.decide([&](uint32_t i) { return !out->is_null(i); });
    if (open_.rows().size() == rows.size()) out->clear();  // nulls alone would box the others
    for (const EvaluatorPtr& argument : std::span(arguments_).subspan(1)) {
      if (open_.rows().empty()) break;
      argument->eval_rows(frame, open_.rows(), &part_);
      out->scatter(part_, open_.places());
      open_.decide([&](uint32_t i) { return !part_.is_null(i); });
    }
    finish_rows(rows.size(), out);
  }

 private:
  std::vector<EvaluatorPtr> arguments_;
  UndecidedRows open_;
  Column part_;
};

}  // namespace

EvaluatorPtr make_call(Compiler& compiler, const Expr& e) {
  const FunctionInfo* function = e.function != nullptr ? e.function : builtin_function(e.name);
  if (function == nullptr)
    throw QueryError{ErrorCode::kSyntax, "Unknown function '" + e.name + "'", e.position, std::nullopt,
                     ErrorDetail::kUnknownFunction};
  if (!function->is_scalar()) {
    throw QueryError{ErrorCode::kSyntax, "The aggregation " + function->name + "() cannot be used here", e.position};
  }
  if (function->takes_first_not_null) return std::make_unique<Coalesce>(compiler.compile_all(e.children));
  return std::make_unique<Call>(*function, compiler.compile_all(e.children), e.position,
                                !compiler.context().options().row_by_row);
}

}  // namespace graft::cypher
