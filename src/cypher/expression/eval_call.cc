// Calls of scalar functions. Nulls and types are checked here for all of them.

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <optional>

#include "cypher/expression/evaluators.h"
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
      : function_(function), arguments_(std::move(arguments)), position_(position) {
    // Such a result costs nothing to make, and keeping it would prevent appending in place
    const bool is_view = function.name == "tail" || function.name == "range";
    remembers_ = keeps_results && !is_view;
    invariant_ = keeps_results && function.effects.stability != Stability::kNever && !arguments_.empty() &&
                 std::all_of(arguments_.begin(), arguments_.end(),
                             [](const EvaluatorPtr& a) { return a->constant() != nullptr; });
  }

  Value eval(const Frame& frame) override {
    if (!invariant_) return call(frame);
    const bool follows_graph = function_.effects.reads > GraphReach::kIdentity;
    const GraphState now =
        follows_graph ? GraphState{frame.context.state_read(), frame.context.ground_changes()} : GraphState{};
    if (known_in_ != now) {
      value_ = call(frame);
      known_in_ = now;
    }
    return value_;
  }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    if (invariant_ || arguments_.empty()) return Evaluator::eval_rows(frame, rows, out);
    columns_.resize(arguments_.size());
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (arguments_[i]->constant() == nullptr) arguments_[i]->eval_rows(frame, rows, &columns_[i]);
    }
    std::vector<Value>& results = out->set_values();
    results.resize(rows.size());
    Values values(arguments_.size());
    for (uint32_t row = 0; row < rows.size(); ++row) {
      frame.context.tick();
      for (size_t i = 0; i < values.size(); ++i)
        values[i] = columns_[i].form() == Column::Form::kUnset ? *arguments_[i]->constant() : columns_[i].take(row);
      results[row] = call_with(frame, values);
    }
    out->unbox();
  }

 private:
  using GraphState = std::pair<std::pair<const graph::GraphView*, size_t>, uint64_t>;
  using Values = absl::InlinedVector<Value, 4>;

  Value call(const Frame& frame) {
    Values values(arguments_.size());
    for (size_t i = 0; i < values.size(); ++i) values[i] = arguments_[i]->eval(frame);
    return call_with(frame, values);
  }

  Value call_with(const Frame& frame, Values& values) {
    const bool has_null = std::any_of(values.begin(), values.end(), [](const Value& v) { return v.is_null(); });
    if (has_null && !function_.sees_null) return {};  // regardless of the other arguments
    if (!last_values_.empty() && std::equal(values.begin(), values.end(), last_values_.begin(), same))
      return last_result_;
    for (size_t i = 0; i < values.size(); ++i) {
      if (values[i].type() == ValueType::kBytes && (allowed(i) & (kListMask | kBytesMask)) == kListMask)
        values[i] = bytes_as_list(frame.context, values[i]);
      check(frame.context, values[i], i);
    }
    Value result = function_.call(frame.context, values);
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

  void check(QueryContext& context, const Value& value, size_t i) const {
    if (value.is_null()) return;
    if (value.type() == ValueType::kString) context.reads(value.as_string().size());
    TypeMask actual = type_mask(value.type());
    if ((allowed(i) & actual) != 0 || (actual == kIntegerMask && (allowed(i) & kFloatMask) != 0)) return;
    throw QueryError{ErrorCode::kType,
                     "Invalid input for function '" + function_.name + "()': expected " + type_words(allowed(i)) +
                         " but was " + std::string(graph::type_name(value.type())) + ", as in " + function_.signature,
                     position_};
  }

  const FunctionInfo& function_;
  std::vector<EvaluatorPtr> arguments_;
  std::vector<Column> columns_;  // unset for a constant
  Position position_;
  bool invariant_ = false;  // the same for every row: called when the first row needs it, and again after a write
  std::optional<GraphState> known_in_;  // what value_ was read from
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
    out->clear();
    open_.start(rows);
    for (const EvaluatorPtr& argument : arguments_) {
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
  if (function == nullptr) throw QueryError{ErrorCode::kSyntax, "Unknown function '" + e.name + "'", e.position};
  if (function->call == nullptr) {
    throw QueryError{ErrorCode::kSyntax, "The aggregation " + function->name + "() cannot be used here", e.position};
  }
  if (function->name == "coalesce") return std::make_unique<Coalesce>(compiler.compile_all(e.children));
  return std::make_unique<Call>(*function, compiler.compile_all(e.children), e.position,
                                !compiler.context().options().row_by_row);
}

}  // namespace graft::cypher
