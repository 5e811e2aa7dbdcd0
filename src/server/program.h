#pragma once

#include <string>
#include <vector>

namespace graft::cypher {
class ProcedureRegistry;
}

namespace graft::server {

using ExtendRegistry = void (*)(cypher::ProcedureRegistry&);

// Runs lgraph_server with the arguments that follow the program's name, and returns the exit code.
int run_program(const std::vector<std::string>& arguments, ExtendRegistry extend = nullptr);

}  // namespace graft::server
