#include "libraries/libraries.h"

#include "apoc/files/export_file.h"
#include "apoc/files/log_stream.h"
#include "apoc/library.h"
#include "gds/library.h"
#include "libraries/help_procedure.h"
#include "libraries/model_procedure.h"
#include "tugraph/library.h"

namespace graft::cypher {

std::shared_ptr<ProcedureRegistry> make_procedure_registry(const std::shared_ptr<VectorIndexes>& vector_indexes,
                                                           Dialect dialect) {
  std::shared_ptr<ProcedureRegistry> registry = make_builtin_registry(vector_indexes, dialect);
  add_apoc_library(*registry);
  add_gds_library(*registry);
  add_tugraph_library(*registry, vector_indexes);
  add_help_procedure(*registry);
  add_model_procedure(*registry);
  declare_options(*registry);
  return registry;
}

void allow_exports(ProcedureRegistry& registry, ExportServices services) {
  registry.add_library({.state = std::make_shared<apoc::ExportState>(std::move(services))});
}

void allow_log_reading(ProcedureRegistry& registry, env::FileSystem& files, const std::string& directory) {
  registry.add_library({.state = std::make_shared<apoc::LogDirectory>(files, directory)});
}

std::span<const SecretCall> secret_calls() { return kTuGraphSecretCalls; }

}  // namespace graft::cypher
