#pragma once

#include <memory>

#include "cypher/plan/plan.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher {

// Runs a plan in the context of another statement, from the first next() on.
std::unique_ptr<NestedStatement> start_nested_execution(std::shared_ptr<const Plan> plan, QueryMode mode,
                                                        LanguageVersion language, QueryContext& context,
                                                        graph::Map parameters, uint64_t fingerprint);

}  // namespace graft::cypher
