#pragma once

#include <string>
#include <string_view>

namespace graft {

// Whether the byte continues a UTF-8 character, rather than starting one (RFC 3629, section 3).
constexpr bool is_utf8_continuation(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

// The text, or its whole characters within max_bytes and "...".
inline std::string abbreviated(std::string_view text, size_t max_bytes) {
  if (text.size() <= max_bytes) return std::string(text);
  while (max_bytes > 0 && is_utf8_continuation(text[max_bytes])) --max_bytes;
  return std::string(text.substr(0, max_bytes)) + "...";
}

}  // namespace graft
