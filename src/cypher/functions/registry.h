#pragma once

// Tables of functions: Cypher's own, and those that libraries register (procedures/registry.h). Number and types of the
// arguments are read from the signature that SHOW FUNCTIONS prints.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "graph/value/value.h"

namespace graft::cypher {

class QueryContext;
struct KernelCall;  // kernel.h
struct VectorRows;  // vector_kernel.h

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
  kStatement,  // as long as what it reads does; it may read the statement's clock
  kNever,      // rand(), randomUUID()
};

// How much of the graph a function reads.
enum class GraphReach : uint8_t {
  kNothing,
  kIdentity,       // what no write changes of the entities in its arguments: type, ends, database
  kLabels,         // of the entity that is its first argument
  kProperties,     // likewise
  kEntities,       // labels and properties of all entities in its arguments, however nested, and of relationships' ends
  kRelationships,  // those too, and the relationships of such nodes
  kAnything,       // also the schema, the history and projections
};

// What the planner and the checks of a statement may assume of a function. By default nothing.
struct FunctionEffects {
  GraphReach reads = GraphReach::kAnything;
  Stability stability = Stability::kNever;
  bool finds_entities = true;  // its result may hold entities that were not in its arguments
  bool random = false;         // as in Neo4j, an aggregate may not contain such a function
};
inline constexpr FunctionEffects kPure{GraphReach::kNothing, Stability::kForever, false},
    kUsesClock{GraphReach::kNothing, Stability::kStatement, false},
    kVolatile{GraphReach::kNothing, Stability::kNever, false},
    kDrawsRandom{GraphReach::kNothing, Stability::kNever, false, true},
    kReadsIdentity{GraphReach::kIdentity, Stability::kStatement, false},
    kFindsEnd{GraphReach::kIdentity, Stability::kStatement, true},
    kReadsLabels{GraphReach::kLabels, Stability::kStatement, false},
    kReadsProperties{GraphReach::kProperties, Stability::kStatement, false},
    kReadsEntities{GraphReach::kEntities, Stability::kStatement, false},
    kReadsGraph{GraphReach::kAnything, Stability::kStatement, true}, kAnyEffects{};

// How the executor keeps the state of an aggregating function.
enum class AggregateKind : uint8_t {
  kObject,     // an Aggregator for each group
  kAllValues,  // the same, and it keeps all its values
  kCount,      // this one and the following: arrays by group (executor/aggregate/aggregate_arrays.cc)
  kSum,
  kAverage,
  kMin,
  kMax,
  kCollect,  // executor/aggregate/aggregate_lists.cc
};

using ScalarFunction = graph::Value (*)(QueryContext& context, std::span<const graph::Value> arguments);
using Kernel = bool (*)(KernelCall& call);  // false: it declines
using VectorKernel = bool (*)(const VectorRows& rows);

struct FunctionInfo {
  std::string name;  // as documented: "toUpper", "duration.between"
  int min_args = 0;
  int max_args = 0;  // -1: any number
  bool aggregating = false;
  bool built_in = false;  // one of Cypher's own, and not a library's
  FunctionEffects effects;
  std::string signature;  // "left(original :: STRING, length :: INTEGER) :: STRING"
  std::string category;
  std::string description;
  std::vector<TypeMask> argument_types;  // the last one repeats when max_args is -1
  TypeMask result_type = kAnyMask;
  bool sees_null = false;         // false: the result for a null argument is null, without a call
  ScalarFunction call = nullptr;  // not aggregating
  // Takes the place of `call` for a function that a database stores.
  std::function<graph::Value(QueryContext&, std::span<const graph::Value>)> stored_call;
  std::unique_ptr<Aggregator> (*make)() = nullptr;  // aggregating, unless its states are arrays
  AggregateKind aggregate = AggregateKind::kObject;
  std::unique_ptr<FunctionInfo> cypher25;  // takes its place in Cypher 25; null: the same in both
  const FunctionInfo* twin = nullptr;      // this is another name of that function
  Kernel kernel = nullptr;                 // the same as `call`, for columns; only without sees_null
  Kernel item_kernel = nullptr;            // the same for one item of its list, whose index is a further argument
  VectorKernel vector_kernel = nullptr;    // the same for one or two vectors, and perhaps the name of a metric
  bool takes_first_not_null = false;       // that argument is the result, and later ones are not evaluated
  bool returns_view = false;               // its list costs nothing to make, however long it is

  bool is_scalar() const { return call != nullptr || stored_call != nullptr; }
  // Whether it can read a graph, its schema, history or projections other than through the entities in its arguments.
  bool reaches_graph() const { return effects.reads == GraphReach::kAnything; }
};

// Whether a path has no node twice, for ACYCLIC. Not in the table.
const FunctionInfo& acyclic_test();
// A function that stands for an operator, and that no list of functions shows. Null: there is none of this name.
const FunctionInfo* syntax_function(std::string_view name);

// Filled once, and from then on only read.
class FunctionTable {
 public:
  explicit FunctionTable(bool built_in = false) : built_in_(built_in) {}

  // Calls `add`. The functions that it adds have the effects `usual`, unless they state their own.
  void family(void (*add)(FunctionTable&), FunctionEffects usual);
  FunctionEffects usual_effects() const { return usual_; }

  // signature: "name(a :: TYPE, b = default :: TYPE) :: TYPE"; "..." behind the last type: any number of them.
  // The caller may declare more in the result, such as a kernel.
  FunctionInfo& scalar(std::string_view signature, std::string_view category, ScalarFunction call,
                       std::string_view description, std::optional<FunctionEffects> effects = std::nullopt,
                       bool sees_null = false);
  // What the scalar function of this name, added before, takes and does in Cypher 25.
  FunctionInfo& in_cypher25(std::string_view signature, ScalarFunction call, FunctionEffects effects);
  FunctionInfo& insert(std::unique_ptr<FunctionInfo> function);
  // Another name for a function that was added before.
  void alias(std::string_view name, std::string_view twin);
  void aggregation(std::string_view signature, std::unique_ptr<Aggregator> (*make)(), std::string_view description,
                   AggregateKind kind = AggregateKind::kObject);

  const FunctionInfo* find(std::string_view name) const;  // case-insensitive, with namespace; null: none
  const std::vector<std::unique_ptr<FunctionInfo>>& all() const { return functions_; }

 private:
  FunctionInfo& add(std::string_view signature);

  bool built_in_;
  FunctionEffects usual_;
  std::vector<std::unique_ptr<FunctionInfo>> functions_;
  std::unordered_map<std::string, FunctionInfo*> by_name_;  // in lower case
};

// Cypher's own functions. Names in a statement are looked up in its engine's ProcedureRegistry instead.
const FunctionTable& builtin_functions();
inline const FunctionInfo* builtin_function(std::string_view name) { return builtin_functions().find(name); }

inline graph::Value count_value(uint64_t count) { return graph::Value::integer(static_cast<int64_t>(count)); }

}  // namespace graft::cypher
