#pragma once

// Splits the Cypher scripts of other products into statements, without parsing the statements. Not thread-safe.

#include <string>
#include <string_view>
#include <vector>

#include "tools/formats/text_stream.h"

namespace graft::tools {

struct ScriptStatement {
  uint64_t line = 0;
  std::string text;  // without comments and the semicolon; empty at the end of the file
};

// Returns the next statement, or shell command such as :begin. neo4j-shell's BEGIN, COMMIT and SCHEMA AWAIT are
// translated to their current forms.
Result<ScriptStatement> next_statement(TextStream& in);

// A pattern of RE2 for a name, in backticks or not.
inline constexpr const char* kCypherNamePattern = "(?:`(?:[^`]|``)*`|[\\pL\\pN_]+)";
std::string without_backticks(std::string_view name);
// Splits at the commas outside brackets and quotes, and trims the parts.
std::vector<std::string> split_at_commas(std::string_view text);

}  // namespace graft::tools
