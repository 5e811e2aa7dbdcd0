#pragma once

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// Adds db.schema.model, which describes a database for the page's Schema view and the shell's :schema.
void add_model_procedure(ProcedureRegistry& registry);

}  // namespace graft::cypher
