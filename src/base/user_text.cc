#include "base/user_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

#include "base/utf8.h"

namespace graft {
namespace {

// The length in bytes of the first character, or 0 if the character is malformed.
size_t first_character_bytes(std::string_view text) {
  const auto lead = static_cast<uint8_t>(text[0]);
  if (lead < 0x80) return 1;
  const size_t length = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  if (lead < 0xC2 || lead > 0xF4 || length > text.size()) return 0;
  for (size_t i = 1; i < length; ++i)
    if (!is_utf8_continuation(text[i])) return 0;
  const auto second = static_cast<uint8_t>(text[1]);
  const bool overlong = (lead == 0xE0 && second < 0xA0) || (lead == 0xF0 && second < 0x90);
  const bool surrogate = lead == 0xED && second > 0x9F, beyond_unicode = lead == 0xF4 && second > 0x8F;
  return overlong || surrogate || beyond_unicode ? 0 : length;
}

std::string with_escapes(std::string_view text, std::string_view line_feed) {
  std::string out;
  while (!text.empty()) {
    const size_t length = first_character_bytes(text);
    const auto lead = static_cast<uint8_t>(text[0]);
    // The code point, if it is below U+00C0.
    const auto code = static_cast<uint8_t>(length == 2 && lead == 0xC2 ? text[1] : text[0]);
    if (length == 0) out += fmt::format("\\x{:02X}", lead);
    else if (code == '\n') out += line_feed;
    else if (code == '\r') out += "\\r";
    else if (code == '\t') out += "\\t";
    else if (code < 0x20 || (code >= 0x7F && code < 0xA0)) out += fmt::format("\\u{:04X}", code);
    else out += text.substr(0, length);
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return out;
}

}  // namespace

size_t valid_utf8_bytes(std::string_view text) {
  size_t at = 0;
  while (at < text.size()) {
    const size_t length = static_cast<uint8_t>(text[at]) < 0x80 ? 1 : first_character_bytes(text.substr(at));
    if (length == 0) break;
    at += length;
  }
  return at;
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
