#pragma once

// The engine's procedures and functions together with those of APOC, GDS and TuGraph: what servers, tools and tests
// use.

#include <memory>
#include <span>

#include "cypher/query.h"

namespace graft::cypher {

// For one engine, whose projections it holds. vector_indexes: speeds up vector search; null: every vector is compared.
std::shared_ptr<ProcedureRegistry> make_procedure_registry(
    const std::shared_ptr<VectorIndexes>& vector_indexes = nullptr, Dialect dialect = Dialect::kCypher);

// Lets apoc.export.* write files below the directory. Call it before an engine uses the registry.
void allow_exports(ProcedureRegistry& registry, env::FileSystem& files, const std::string& directory);

// For take_secrets(), which works on a client's message before any engine sees it.
std::span<const SecretCall> secret_calls();

}  // namespace graft::cypher
