#include "cypher/parser/fingerprint.h"

#include <algorithm>

#include <absl/strings/ascii.h>

namespace graft::cypher {
namespace {

bool is_word_byte(char c) { return absl::ascii_isalnum(c) || c == '_' || c == '$' || !absl::ascii_isascii(c); }

// The length of the comment, string, number, name or single symbol with which `text` begins.
size_t leading_piece_bytes(std::string_view text) {
  const auto through = [&](std::string_view end, size_t from) {
    return std::min(text.find(end, from), text.size()) + end.size();
  };
  if (text.starts_with("//")) return through("\n", 2);
  if (text.starts_with("/*")) return through("*/", 2);
  if (text[0] == '`') return through("`", 1);
  size_t end = 1;
  if (text[0] == '\'' || text[0] == '"') {
    while (end < text.size() && text[end] != text[0]) end += text[end] == '\\' ? 2 : 1;
    return end + 1;
  }
  const bool number = absl::ascii_isdigit(text[0]);
  while (is_word_byte(text[0]) && end < text.size() && (is_word_byte(text[end]) || (number && text[end] == '.'))) ++end;
  return end;
}

}  // namespace

uint64_t statement_fingerprint(std::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  bool after_value = false;
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, leading_piece_bytes(text));
    text.remove_prefix(piece.size());
    const bool value = absl::ascii_isdigit(piece[0]) || piece[0] == '\'' || piece[0] == '"';
    const bool sign = piece == "-" && !text.empty() && absl::ascii_isdigit(text[0]);
    if (absl::ascii_isspace(piece[0]) || piece.starts_with("//") || piece.starts_with("/*") || sign) continue;
    if (after_value && (value || piece == ",")) continue;
    after_value = value;
    for (const char c : value ? "?" : piece)
      hash = (hash ^ static_cast<uint8_t>(absl::ascii_tolower(c))) * 0x100000001b3;
  }
  return std::max<uint64_t>(hash, 1);
}

}  // namespace graft::cypher
