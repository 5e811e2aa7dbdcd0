#pragma once

// Tables of functions: Cypher's own, and those that libraries register (procedures/registry.h). Number and types of the
// arguments are read from the signature that SHOW FUNCTIONS prints.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "graph/value/value.h"

namespace graft::cypher {

class QueryContext;

// A set of types, one bit each.
using TypeMask = uint32_t;
enum : TypeMask {
  kBooleanMask = 1u << 0,
  kStringMask = 1u << 1,
  kIntegerMask = 1u << 2,
  kFloatMask = 1u << 3,
  kDateMask = 1u << 4,
  kLocalTimeMask = 1u << 5,
  kTimeMask = 1u << 6,
  kLocalDateTimeMask = 1u << 7,
  kDateTimeMask = 1u << 8,
  kDurationMask = 1u << 9,
  kPointMask = 1u << 10,
  kNodeMask = 1u << 11,
  kRelationshipMask = 1u << 12,
  kMapMask = 1u << 13,
  kListMask = 1u << 14,
  kPathMask = 1u << 15,
  kBytesMask = 1u << 16,
  kVectorMask = 1u << 17,
  kUuidMask = 1u << 18,
  kNumberMask = kIntegerMask | kFloatMask,
  kAnyMask = (1u << 19) - 1,
};
TypeMask type_mask(graph::ValueType type);  // null: kAnyMask

// Collects the rows of one group. add() ignores nulls where Cypher's aggregation does. Throws QueryError.
class Aggregator {
 public:
  virtual ~Aggregator() = default;
  virtual void add(QueryContext& context, std::span<const graph::Value> arguments) = 0;
  virtual graph::Value finish(QueryContext& context) = 0;
};

// How long the result for equal arguments stays the same.
enum class Stability : uint8_t {
  kForever,    // may be folded when the query is planned
  kStatement,  // reads the graph or the statement's clock
  kNever,      // rand(), randomUUID()
};

using ScalarFunction = graph::Value (*)(QueryContext& context, std::span<const graph::Value> arguments);

struct FunctionInfo {
  std::string name;  // as documented: "toUpper", "duration.between"
  int min_args = 0;
  int max_args = 0;  // -1: any number
  bool aggregating = false;
  bool built_in = false;  // one of Cypher's own, and not a library's
  Stability stability = Stability::kForever;
  std::string signature;  // "left(original :: STRING, length :: INTEGER) :: STRING"
  std::string category;
  std::string description;
  std::vector<TypeMask> argument_types;  // the last one repeats when max_args is -1
  TypeMask result_type = kAnyMask;
  bool sees_null = false;                           // false: the result for a null argument is null, without a call
  ScalarFunction call = nullptr;                    // not aggregating
  std::unique_ptr<Aggregator> (*make)() = nullptr;  // aggregating, except those of executor/aggregate_arrays.cc
  std::unique_ptr<FunctionInfo> cypher25;           // takes its place in Cypher 25; null: the same in both
  const FunctionInfo* twin = nullptr;               // this is another name of that function
};

// Whether a path has no node twice, for ACYCLIC. Not in the table.
const FunctionInfo& acyclic_test();

// Filled once, and from then on only read.
class FunctionTable {
 public:
  explicit FunctionTable(bool built_in = false) : built_in_(built_in) {}

  // signature: "name(a :: TYPE, b = default :: TYPE) :: TYPE"; "..." behind the last type: any number of them.
  void scalar(std::string_view signature, std::string_view category, ScalarFunction call, std::string_view description,
              Stability stability = Stability::kForever, bool sees_null = false);
  // What the scalar function of this name, added before, takes and does in Cypher 25.
  void in_cypher25(std::string_view signature, ScalarFunction call, Stability stability);
  // Another name for a function that was added before.
  void alias(std::string_view name, std::string_view twin);
  void aggregation(std::string_view signature, std::unique_ptr<Aggregator> (*make)(), std::string_view description);

  const FunctionInfo* find(std::string_view name) const;  // case-insensitive, with namespace; null: none
  const std::vector<std::unique_ptr<FunctionInfo>>& all() const { return functions_; }

 private:
  FunctionInfo& add(std::string_view signature);

  bool built_in_;
  std::vector<std::unique_ptr<FunctionInfo>> functions_;
  std::unordered_map<std::string, FunctionInfo*> by_name_;  // in lower case
};

// Cypher's own functions. Names in a statement are looked up in its engine's ProcedureRegistry instead.
const FunctionTable& builtin_functions();
inline const FunctionInfo* builtin_function(std::string_view name) { return builtin_functions().find(name); }

inline graph::Value count_value(uint64_t count) { return graph::Value::integer(static_cast<int64_t>(count)); }

}  // namespace graft::cypher
