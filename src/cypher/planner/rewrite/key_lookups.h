#pragma once

#include "cypher/plan/plan_draft.h"
#include "cypher/plan/planner_options.h"
#include "cypher/planner/join_order/statistics.h"

namespace graft::cypher {

// Gives scans and expansions the keys that the filters above them demand (plan/key_lookup.h), where that may pay.
void add_key_lookups(PlanDraft* draft, const Statistics& statistics, const PlannerOptions& options);

}  // namespace graft::cypher
