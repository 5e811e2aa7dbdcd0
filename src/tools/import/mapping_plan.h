#pragma once

#include "tools/import/plan.h"
#include "tools/relational/table_set.h"

namespace graft::tools {

// Turns a mapping that has passed check_mapping() into a plan, which reads each table once.
Result<ImportPlan> plan_mapping(const TableSet& tables, const Mapping& mapping);

}  // namespace graft::tools
