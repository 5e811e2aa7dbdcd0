#pragma once

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// Adds dbms.help, the source of the reference and of the command :help in the shell and on the page.
void add_help_procedure(ProcedureRegistry& registry);

}  // namespace graft::cypher
