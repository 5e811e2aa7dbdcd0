#pragma once

// The state of one aggregating function for all groups of an aggregation.

#include <memory>
#include <span>

#include "cypher/expression/column.h"
#include "cypher/functions/registry.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

struct AggregatedRows {
  uint32_t count = 0;
  const uint32_t* groups = nullptr;   // each row's group; null if all rows are in group 0
  const uint64_t* weights = nullptr;  // how many equal rows each row stands for; null means 1 for all
  std::span<const Column> arguments;

  uint32_t group(uint32_t row) const { return groups == nullptr ? 0 : groups[row]; }
  int64_t weight(uint32_t row) const { return weights == nullptr ? 1 : static_cast<int64_t>(weights[row]); }
};

// With DISTINCT: how many different values there have been, and how many different pairs of group and value.
struct DistinctCounts {
  uint64_t values = 0, pairs = 0;
};

// The part of DISTINCT that each morsel does itself, to relieve the single thread that merges the results.
enum class DistinctWork : uint8_t {
  kNone,
  kNumberValues,  // the merge then looks up each distinct value once, instead of once per row
  kDropRepeats,   // numbers the values, and also drops repeated pairs of group and value
};

// Throws QueryError.
class AggregateStates {
 public:
  virtual ~AggregateStates() = default;
  virtual size_t bytes_per_group() const = 0;
  virtual void grow(uint32_t groups) = 0;
  virtual void add(const AggregatedRows& rows) = 0;
  virtual graph::Value finish(uint32_t group) = 0;  // after all add(), once for each group, in their order
  // Called when memory is short, but never for a morsel. States that grow with their rows spill to disk if they can.
  virtual void spill() {}

  virtual DistinctCounts distinct_counts() const { return {}; }
  virtual void reserve_distinct(size_t /*values*/) {}

  // For the states of a morsel. After detach() they use no context, and may go to another thread.
  virtual void detach() {}
  // Has the same effect as adding this morsel's rows to `total`. `groups` maps local group numbers to those of `total`;
  // null means that there is only group 0.
  virtual void merge_into(AggregateStates& total, const uint32_t* groups) = 0;
};

struct AggregateCall {
  const FunctionInfo* function = nullptr;  // null: count(*)
  bool distinct = false;

  // Whether the states of a morsel take no more memory than its rows would add to the total.
  bool works_in_parts() const;
  std::unique_ptr<AggregateStates> make_states(QueryContext& context) const;
  std::unique_ptr<AggregateStates> make_partial_states(QueryContext& context, DistinctWork work) const;
};

// count, sum, avg, min and max, whose states are arrays; null for other functions. In aggregate_arrays.cc.
std::unique_ptr<AggregateStates> make_array_states(const FunctionInfo* function);
std::unique_ptr<AggregateStates> make_list_states(QueryContext& context);  // collect, in aggregate_lists.cc

}  // namespace graft::cypher
