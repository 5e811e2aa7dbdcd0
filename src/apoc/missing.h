#pragma once

#include <string>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// How the error for an unknown name goes on if the name begins with "apoc.": that Graft lacks it, and what to write
// instead. Empty for other names.
std::string missing_apoc_text(const UnknownName& unknown, const ProcedureRegistry& registry);

}  // namespace graft::cypher
