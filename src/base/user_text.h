#pragma once

// Text that users bring: checking its encoding, and showing it in messages. Any thread.

#include <string>
#include <string_view>

namespace graft {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// The length of the longest prefix that is well-formed UTF-8 (RFC 3629, section 4).
size_t valid_utf8_bytes(std::string_view text);

// Whether a file that begins so is in UTF-16 or UTF-32, with or without a byte order mark.
bool is_utf16(std::string_view start);

// For a terminal: control characters become \n or \u001B, and bytes that are not UTF-8 \xEB. Applying it twice changes
// nothing more.
std::string escape_controls(std::string_view text);
// The same, but line feeds stay: for a whole message.
std::string escape_controls_in_lines(std::string_view text);

// "line 2, column 7". byte: from 1, as JSON parsers count.
std::string line_and_column(std::string_view text, size_t byte);

// Why a path that begins with ~ or $HOME, which only a shell expands, is refused. Empty for other paths.
std::string unexpanded_path_problem(std::string_view path);

}  // namespace graft
