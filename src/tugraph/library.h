#pragma once

// TuGraph's procedures and functions (docs/migrate/from-tugraph.md), in the registry's dialect.

#include <memory>

#include "cypher/procedures/registry.h"
#include "cypher/secret_text.h"

namespace graft::cypher {

// `indexes` speeds up vector search. If `indexes` is null, a search compares every vector.
void add_tugraph_library(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes);

inline constexpr SecretCall kTuGraphSecretCalls[] = {{"dbms.security.", WordSearch("createuser"), 1},
                                                     {"dbms.security.", WordSearch("changeuserpassword"), 1},
                                                     {"dbms.security.", WordSearch("password"), 0}};

}  // namespace graft::cypher
