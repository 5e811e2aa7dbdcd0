#include "gds/library.h"

#include "gds/catalog.h"
#include "gds/operation.h"

namespace graft::cypher {

void add_gds_library(ProcedureRegistry& registry) {
  gds::add_procedures(registry);
  registry.add_library({.functions = &gds::function_table(), .state = gds::make_catalog()});
}

}  // namespace graft::cypher
