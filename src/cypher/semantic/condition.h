#pragma once

// Compiles and evaluates the conditions of constraints, such as `a.balance >= 0`, for graph/write/rules/condition.h.

#include <string>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::cypher {

// The properties that a condition names, in the order in which its evaluation expects their values. Throws QueryError
// (kSyntax) if the condition depends on more than those properties.
std::vector<std::string> keys_of_condition(const graph::RuleShape& rule);

// Lets all transactions of this process check conditions. Creating a QueryEngine calls this.
void enable_conditions();

}  // namespace graft::cypher
