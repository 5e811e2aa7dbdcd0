#pragma once

#include <functional>
#include <span>
#include <string>

#include "cypher/plan/plan.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// The plan as EXPLAIN and PROFILE show it: operators by Neo4j's names, Details, EstimatedRows. The estimates include
// data hidden from some users: omit them for those users. add_runtime, if not empty, adds the measurements of a run to
// the description of a node.
PlanDescription describe_plan(const Plan& plan, bool with_estimates,
                              const std::function<void(const PlanNode&, PlanDescription*)>& add_runtime = {});

// An expression roughly as it was written, on one line. Variables that the planner has added carry no name, and take
// their name from `slots`.
std::string to_text(const Expr& expression, std::span<const SlotInfo> slots = {});

// The plans within the operator's expressions that a description shows. A count that is read from a degree runs no
// plan.
std::vector<const PlanNode*> shown_subqueries(const PlanNode& node);

}  // namespace graft::cypher
