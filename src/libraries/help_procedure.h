#pragma once

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// Adds dbms.help, the source of the reference and of the command :help in the shell and on the page.
void add_help_procedure(ProcedureRegistry& registry);

// Lets the registry's procedures refuse the keys of maps that their help entries do not list.
void declare_options(ProcedureRegistry& registry);

}  // namespace graft::cypher
