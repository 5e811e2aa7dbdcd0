#pragma once

#include <string>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// Returns the rest of the error message for an unknown name that begins with "apoc.", with a replacement if there is
// one. Returns an empty string for other names.
std::string missing_apoc_text(const UnknownName& unknown, const ProcedureRegistry& registry);

}  // namespace graft::cypher
