#pragma once

// Conditions are Cypher, which this layer cannot include. The engine therefore lends it one pure function.

#include <cstdint>
#include <span>
#include <string>

#include "graph/catalog/catalog.h"

namespace graft::graph {

struct ConditionOutcome {
  bool holds = false;
  std::string error;   // why the evaluation has failed, which is a violation too. It may quote the values
  uint64_t steps = 0;  // roughly, as the WorkMeter counts them
};

// `values` are those of the rule's keys. The outcome depends on nothing else, and the work is limited. Any thread.
using ConditionTest = ConditionOutcome (*)(const RuleShape& rule, std::span<const Value> values);

void set_condition_test(ConditionTest test);
// In a process without an engine, no condition holds.
ConditionOutcome test_condition(const RuleShape& rule, std::span<const Value> values);

}  // namespace graft::graph
