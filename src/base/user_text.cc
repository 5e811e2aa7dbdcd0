#include "base/user_text.h"

#include <fmt/core.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <cstdint>

namespace graft {
namespace {

// Returns the code point at *at, and moves past it. A malformed sequence gives a negative number.
UChar32 take_character(std::string_view text, size_t* at) {
  UChar32 code = 0;
  U8_NEXT(text.data(), *at, text.size(), code);  // NOLINT(bugprone-inc-dec-in-conditions): inside the macro of ICU
  return code;
}

std::string with_escapes(std::string_view text, std::string_view line_feed) {
  std::string out;
  for (size_t begin = 0, end = 0; begin < text.size(); begin = end) {
    const UChar32 code = take_character(text, &end);
    const std::string_view bytes = text.substr(begin, end - begin);
    if (code < 0) {
      for (const char byte : bytes) out += fmt::format("\\x{:02X}", static_cast<uint8_t>(byte));
    } else if (code == '\n') out += line_feed;
    else if (code == '\r') out += "\\r";
    else if (code == '\t') out += "\\t";
    else if (code < 0x20 || (code >= 0x7F && code < 0xA0)) out += fmt::format("\\u{:04X}", code);
    else out += bytes;
  }
  return out;
}

}  // namespace

size_t valid_utf8_bytes(std::string_view text) {
  size_t valid = 0;
  for (size_t end = 0; valid < text.size() && take_character(text, &end) >= 0;) valid = end;
  return valid;
}

bool is_utf16(std::string_view start) {
  return start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF") || start.find('\0') < 2;
}

std::string escape_controls(std::string_view text) { return with_escapes(text, "\\n"); }

std::string escape_controls_in_lines(std::string_view text) { return with_escapes(text, "\n"); }

std::string line_and_column(std::string_view text, size_t byte) {
  const std::string_view before = text.substr(0, byte > 0 ? byte - 1 : 0);
  const char line_end = text.find('\n') == std::string_view::npos ? '\r' : '\n';
  const size_t line_begin = before.rfind(line_end) + 1;
  return fmt::format("line {}, column {}", std::ranges::count(before, line_end) + 1, before.size() - line_begin + 1);
}

std::string unexpanded_path_problem(std::string_view path) {
  if (!path.starts_with('~') && !path.starts_with("$HOME") && !path.starts_with("${")) return "";
  return fmt::format("only a shell expands {}: write the whole path, or ./{} if that is its name",
                     path.substr(0, path.find('/')), path);
}

}  // namespace graft
