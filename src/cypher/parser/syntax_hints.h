#pragma once

// Advice for statements that cannot be parsed: the habits of SQL, and common mistakes of beginners.

#include <span>
#include <string>
#include <string_view>

namespace graft::cypher {

struct LexToken;

struct SqlPhrase {
  std::string_view words;   // in capitals, separated by single spaces
  std::string_view advice;  // whole sentences
};

// The table of docs/cypher/sql.md. cmake/procedure_help.py defines this function.
std::span<const SqlPhrase> sql_phrases();

// These return a line to append to the error's message, or an empty string. The shell and Graft Browser recognise the
// line by its first word, "Hint:".
std::string hint_for_parse_error(std::span<const LexToken> tokens, size_t failed_offset);  // offset in code points
std::string hint_for_unknown_function(std::string_view name);
// For an unknown function or procedure that belongs to a part of Neo4j that Graft does not have.
std::string hint_for_missing_feature(std::string_view name);

}  // namespace graft::cypher
