#pragma once

// Checks the encoding of user-supplied text, and formats such text for error messages. Thread-safe.

#include <string>
#include <string_view>

namespace graft {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// The length of the longest prefix that is well-formed UTF-8 (RFC 3629, section 4).
size_t valid_utf8_bytes(std::string_view text);

// Guesses from a file's first bytes whether the file is in UTF-16 or UTF-32, with or without a byte order mark.
bool is_utf16(std::string_view start);

// Makes text safe to print on a terminal: control characters become
//  or \u001B, and invalid UTF-8 bytes become \xEB. The function is idempotent.
std::string escape_controls(std::string_view text);
// Like escape_controls(), but keeps line feeds. For messages of several lines.
std::string escape_controls_in_lines(std::string_view text);

// Formats a position in `text` as "line 2, column 7". `byte` counts from 1, as in the errors of JSON parsers.
std::string line_and_column(std::string_view text, size_t byte);

// Returns an error message if the path begins with ~, $HOME or ${, which only a shell expands. Otherwise returns "".
std::string unexpanded_path_problem(std::string_view path);

}  // namespace graft
