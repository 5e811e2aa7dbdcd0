#pragma once

#include <cstdint>
#include <string_view>

namespace graft::cypher {

// A hash of the whole statement, without white space, comments, letter case and the values of strings and numbers. A
// list of such values counts like one value. Never 0. Members exchange fingerprints, so the function must not change.
//
// The fingerprint identifies a statement that has crashed a member, perhaps in the lexer. The function therefore shares
// no code with the lexer, accepts any bytes, and does not allocate.
uint64_t statement_fingerprint(std::string_view text);

}  // namespace graft::cypher
