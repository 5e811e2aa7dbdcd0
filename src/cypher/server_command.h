#pragma once

#include <string_view>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// See QueryEngine::begins_with_server_command.
bool begins_with_server_command(std::string_view text, const ProcedureRegistry& procedures);

}  // namespace graft::cypher
