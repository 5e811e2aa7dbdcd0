#pragma once

// An item of SET that adds to its own property, as in SET n.k = coalesce(n.k, 0) + 1. The old number, or counter, flows
// only into the new one. The transaction can therefore keep the addends instead of a read of the counter, and
// concurrent increments need not wait for each other (GraphMutations::increment_property).

#include <memory>
#include <span>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class Increment {
 public:
  struct Sum {
    graph::Value value;
    std::vector<graph::Value> addends{};  // empty unless the value is the sum of a stored number and these
  };

  // Returns null if the item is no increment. `all` are the items of its clause.
  static std::unique_ptr<Increment> of(SubqueryFactory& subqueries, QueryContext& context, const SetItem& item,
                                       const std::vector<SetItem>& all);

  // Computes the item's value, and evaluates each operand once. The transaction must have a read set.
  Sum evaluate(const Frame& frame, const graph::Value& entity, graph::PropertyKeyId key) const;

 private:
  // One operator on the way from the whole expression down to the counter, with its other operands.
  struct Step {
    enum class Kind : uint8_t { kAddBefore, kAddAfter, kSubtract, kCoalesce } kind;
    std::vector<EvaluatorPtr> operands;
  };
  struct Run;

  graph::Value value_of(std::span<const Step> steps, Run* run) const;
  graph::Value read_counter(Run* run) const;

  std::vector<Step> steps_;  // the outermost first
  EvaluatorPtr counter_;
};

}  // namespace graft::cypher
