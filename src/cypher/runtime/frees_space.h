#pragma once

// The statements with which an operator frees disk space. They run even while the audit log has no space.

#include "cypher/runtime/effects.h"

namespace graft::cypher {

class PreparedQuery;

// A procedure that only drops stored data declares this mark among its effects.
inline constexpr auto kFreesSpace = static_cast<Effect>(31);

// Whether the whole statement is one command, or one call, that only drops stored data.
bool only_frees_space(const PreparedQuery& query);

}  // namespace graft::cypher
