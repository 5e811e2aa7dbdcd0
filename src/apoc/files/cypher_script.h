#pragma once

// A part of the graph as the statements that create it, in the form of APOC's export without its optimizations.

#include "apoc/files/export.h"

namespace graft::cypher::apoc {

// The texts of a streamed script with separateFiles. Otherwise all are null.
struct ScriptParts {
  Value nodes, relationships, schema, cleanup;
};

// Writes the stored entities of `part`, which must hold the nodes of its relationships, and the indexes and constraints
// on their labels and types. With `whole_schema`, it writes all indexes and constraints. Throws QueryError.
ScriptParts write_cypher_script(const ExportedGraph& part, bool whole_schema, Export& out);

}  // namespace graft::cypher::apoc
