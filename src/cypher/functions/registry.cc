#include "cypher/functions/registry.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {

using graph::ValueType;

namespace {

struct TypeWord {
  std::string_view word;
  TypeMask mask;
};
constexpr TypeWord kTypeWords[] = {
    {"BOOLEAN", kBooleanMask},
    {"STRING", kStringMask},
    {"INTEGER", kIntegerMask},
    {"FLOAT", kFloatMask},
    {"NUMBER", kNumberMask},
    {"DATE", kDateMask},
    {"LOCAL TIME", kLocalTimeMask},
    {"ZONED TIME", kTimeMask},
    {"LOCAL DATETIME", kLocalDateTimeMask},
    {"ZONED DATETIME", kDateTimeMask},
    {"DURATION", kDurationMask},
    {"POINT", kPointMask},
    {"NODE", kNodeMask},
    {"RELATIONSHIP", kRelationshipMask},
    {"MAP", kMapMask},
    {"PATH", kPathMask},
    {"BYTES", kBytesMask},
    {"VECTOR", kVectorMask},
    {"UUID", kUuidMask},
    {"ANY", kAnyMask},
    {"NOTHING", 0},
    {"TEMPORAL", kDateMask | kLocalTimeMask | kTimeMask | kLocalDateTimeMask | kDateTimeMask},
};

// "INTEGER | FLOAT", "LIST<STRING>".
TypeMask parse_types(std::string_view text) {
  TypeMask mask = 0;
  while (!text.empty()) {
    size_t bar = text.find('|');
    std::string_view word = trim(text.substr(0, bar), TrimSide::kBoth);
    text.remove_prefix(bar == std::string_view::npos ? text.size() : bar + 1);
    if (word.starts_with("LIST")) {
      mask |= kListMask;
      continue;
    }
    auto found =
        std::find_if(std::begin(kTypeWords), std::end(kTypeWords), [&](const TypeWord& t) { return t.word == word; });
    GRAFT_CHECK(found != std::end(kTypeWords));
    mask |= found->mask;
  }
  return mask;
}

// One parameter: "name :: TYPE", "name = default :: TYPE", "name :: TYPE...".
void add_parameter(std::string_view text, FunctionInfo* function) {
  size_t types = text.find("::");
  GRAFT_CHECK(types != std::string_view::npos);
  bool optional = text.substr(0, types).find('=') != std::string_view::npos;
  std::string_view type = trim(text.substr(types + 2), TrimSide::kBoth);
  bool repeats = type.ends_with("...");
  if (repeats) type.remove_suffix(3);
  function->argument_types.push_back(parse_types(type));
  if (!optional) ++function->min_args;
  function->max_args = repeats ? -1 : function->max_args + 1;
}

}  // namespace

const FunctionTable& builtin_functions() {
  static const FunctionTable* instance = [] {
    auto* t = new FunctionTable(true);
    for (const auto add :
         {add_scalar_functions, add_list_functions, add_string_functions, add_numeric_functions,
          add_conversion_functions, add_aggregation_functions, add_temporal_functions, add_spatial_functions,
          add_vector_functions, add_regex_functions, add_cypher25_functions, add_graph_name_functions})
      t->family(add, kPure);
    return t;
  }();
  return *instance;
}

TypeMask type_mask(ValueType type) {
  switch (type) {
    case ValueType::kNull: return kAnyMask;
    case ValueType::kBoolean: return kBooleanMask;
    case ValueType::kInteger: return kIntegerMask;
    case ValueType::kFloat: return kFloatMask;
    case ValueType::kString: return kStringMask;
    case ValueType::kBytes: return kBytesMask;
    case ValueType::kList: return kListMask;
    case ValueType::kMap: return kMapMask;
    case ValueType::kNode: return kNodeMask;
    case ValueType::kRelationship: return kRelationshipMask;
    case ValueType::kPath: return kPathMask;
    case ValueType::kDate: return kDateMask;
    case ValueType::kLocalTime: return kLocalTimeMask;
    case ValueType::kTime: return kTimeMask;
    case ValueType::kLocalDateTime: return kLocalDateTimeMask;
    case ValueType::kDateTime: return kDateTimeMask;
    case ValueType::kDuration: return kDurationMask;
    case ValueType::kPoint: return kPointMask;
    case ValueType::kVector: return kVectorMask;
    case ValueType::kUuid: return kUuidMask;
  }
  return kAnyMask;
}

FunctionInfo& FunctionTable::add(std::string_view signature) {
  auto function = std::make_unique<FunctionInfo>();
  size_t open = signature.find('('), close = signature.rfind(')');
  GRAFT_CHECK(open != std::string_view::npos && close != std::string_view::npos);
  function->name = std::string(signature.substr(0, open));
  function->signature = std::string(signature);
  std::string_view parameters = signature.substr(open + 1, close - open - 1);
  while (!parameters.empty()) {
    size_t comma = parameters.find(", ");
    add_parameter(parameters.substr(0, comma), function.get());
    parameters.remove_prefix(comma == std::string_view::npos ? parameters.size() : comma + 2);
  }
  function->result_type = parse_types(signature.substr(signature.find("::", close) + 2));
  function->built_in = built_in_;
  function->effects = usual_;
  return insert(std::move(function));
}

FunctionInfo& FunctionTable::insert(std::unique_ptr<FunctionInfo> function) {
  by_name_.emplace(to_lower(function->name), function.get());
  functions_.push_back(std::move(function));
  return *functions_.back();
}

void FunctionTable::family(void (*add)(FunctionTable&), FunctionEffects usual) {
  const FunctionEffects outer = std::exchange(usual_, usual);
  add(*this);
  usual_ = outer;
}

FunctionInfo& FunctionTable::scalar(std::string_view signature, std::string_view category, ScalarFunction call,
                                    std::string_view description, std::optional<FunctionEffects> effects,
                                    bool sees_null) {
  FunctionInfo& function = add(signature);
  function.category = std::string(category);
  function.description = std::string(description);
  function.effects = effects.value_or(usual_);
  GRAFT_CHECK(function.effects.stability != Stability::kForever || function.effects.reads == GraphReach::kNothing);
  function.sees_null = sees_null;
  function.call = call;
  return function;
}

FunctionInfo& FunctionTable::in_cypher25(std::string_view signature, ScalarFunction call, FunctionEffects effects) {
  scalar(signature, "", call, "", effects);
  std::unique_ptr<FunctionInfo> variant = std::move(functions_.back());
  functions_.pop_back();
  FunctionInfo* const earlier = by_name_.at(to_lower(variant->name));
  GRAFT_CHECK(earlier != variant.get());
  earlier->cypher25 = std::move(variant);
  return *earlier->cypher25;
}

void FunctionTable::alias(std::string_view name, std::string_view twin) {
  GRAFT_CHECK(find(twin) != nullptr);
  const FunctionInfo& original = *find(twin);
  FunctionInfo& function = add(std::string(name) + original.signature.substr(twin.size()));
  function.category = original.category;
  function.description = "As " + original.name + "().";
  function.aggregating = original.aggregating;
  function.effects = original.effects;
  function.twin = &original;
}

void FunctionTable::aggregation(std::string_view signature, std::unique_ptr<Aggregator> (*make)(),
                                std::string_view description, AggregateKind kind) {
  GRAFT_CHECK((make == nullptr) == (kind >= AggregateKind::kCount));
  FunctionInfo& function = add(signature);
  function.aggregate = kind;
  function.category = "Aggregating";
  function.description = std::string(description);
  function.aggregating = true;
  function.make = make;
}

const FunctionInfo* FunctionTable::find(std::string_view name) const {
  const auto found = by_name_.find(to_lower(name));
  return found == by_name_.end() ? nullptr : found->second;
}

}  // namespace graft::cypher
