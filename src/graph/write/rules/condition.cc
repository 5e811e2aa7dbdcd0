#include "graph/write/rules/condition.h"

#include <atomic>

namespace graft::graph {
namespace {

constinit std::atomic<ConditionTest> engines_condition_test = nullptr;

}  // namespace

void set_condition_test(ConditionTest test) { engines_condition_test.store(test); }

ConditionOutcome test_condition(const RuleShape& rule, std::span<const Value> values) {
  const ConditionTest test = engines_condition_test.load();
  return test != nullptr ? test(rule, values) : ConditionOutcome{.error = "this program cannot evaluate conditions"};
}

}  // namespace graft::graph
