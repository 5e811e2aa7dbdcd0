#pragma once

namespace graft {

// Whether the byte continues a UTF-8 character, rather than starting one (RFC 3629, section 3).
constexpr bool is_utf8_continuation(char byte) { return (static_cast<unsigned char>(byte) & 0xC0) == 0x80; }

}  // namespace graft
