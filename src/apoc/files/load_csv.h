#pragma once

#include "cypher/procedures/registry.h"

namespace graft::cypher::apoc {

void add_load_csv_procedure(ProcedureRegistry& registry);

}  // namespace graft::cypher::apoc
