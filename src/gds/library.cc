#include "gds/library.h"

#include "gds/catalog.h"
#include "gds/operation.h"

namespace graft::cypher {

void add_gds_library(ProcedureRegistry& registry) {
  gds::add_procedures(registry);
  gds::add_older_names(registry);
  gds::add_training_refusals(registry);
  registry.add_library(
      {.functions = &gds::function_table(), .explain_unknown = gds::explain_learning, .state = gds::make_catalog()});
}

}  // namespace graft::cypher
