#pragma once

// Combines the engine's procedures and functions with those of APOC, GDS and TuGraph, for servers, tools and tests.

#include <memory>
#include <span>

#include "apoc/files/export_services.h"
#include "cypher/query.h"

namespace graft::cypher {

// Each engine needs its own registry, because the registry holds the engine's projections. If `vector_indexes` is null,
// a vector search compares every vector.
std::shared_ptr<ProcedureRegistry> make_procedure_registry(
    const std::shared_ptr<VectorIndexes>& vector_indexes = nullptr, Dialect dialect = Dialect::kCypher);

// Connects apoc.export.* to a server. Call it before the first statement runs.
void allow_exports(ProcedureRegistry& registry, ExportServices services);
// Lets apoc.log.stream read the server's log files in the directory. Call it before an engine uses the registry.
void allow_log_reading(ProcedureRegistry& registry, env::FileSystem& files, const std::string& directory);

// The procedures that take passwords. take_secrets() needs this list before any engine sees a client's message.
std::span<const SecretCall> secret_calls();

}  // namespace graft::cypher
