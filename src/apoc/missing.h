#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace graft::cypher {

class ProcedureRegistry;

enum class CalledAs : uint8_t { kFunction, kProcedure };

// How the error for an unknown name goes on if the name begins with "apoc.": that Graft lacks it, and what to write
// instead. Empty for other names. near: a known name that is spelled much alike, or empty.
std::string missing_apoc_text(std::string_view name, CalledAs called_as, std::string_view near,
                              const ProcedureRegistry& procedures);

}  // namespace graft::cypher
