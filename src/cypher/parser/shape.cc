#include "cypher/parser/shape.h"

#include <absl/strings/match.h>

#include <utility>

#include "base/utf8.h"

namespace graft::cypher {
namespace {

bool is_value_token(const LexToken& token) {
  const absl::string_view word(token.raw.data(), token.raw.size());
  switch (token.kind) {
    case TokenKind::kIdentifier:
      return !token.read_as_name && (absl::EqualsIgnoreCase(word, "true") || absl::EqualsIgnoreCase(word, "false"));
    case TokenKind::kEnd:
    case TokenKind::kEscaped:
    case TokenKind::kParameter:
    case TokenKind::kSymbol: return false;
    default: return true;
  }
}

bool is_symbol_token(const LexToken& token, std::string_view symbol) {
  return token.kind == TokenKind::kSymbol && token.raw == symbol;
}

// Whether the tokens from an opening bracket on are a list of values alone, with at least one.
bool is_list_of_values(std::span<const LexToken> tokens, size_t open) {
  if (!is_symbol_token(tokens[open], "[") || tokens[open].match <= static_cast<int>(open) + 1) return false;
  for (size_t at = open + 1; std::cmp_less(at, tokens[open].match); ++at) {
    if (!is_value_token(tokens[at]) && !is_symbol_token(tokens[at], ",") && !is_symbol_token(tokens[at], "-"))
      return false;
  }
  return true;
}

}  // namespace

std::string shape_of(std::string_view text, std::span<const LexToken> tokens,
                     absl::FunctionRef<bool(const LexToken&)> hides_name) {
  std::string shape;
  for (size_t at = 0; at < tokens.size() && tokens[at].kind != TokenKind::kEnd; ++at) {
    const LexToken& token = tokens[at];
    if (at > 0 && token.begin_byte > tokens[at - 1].end_byte) shape += ' ';
    if (is_list_of_values(tokens, at)) {
      shape += "[?]";  // lists of all lengths have the same shape
      at = static_cast<size_t>(token.match);
    } else if (is_value_token(token) || (token.kind == TokenKind::kEscaped && hides_name(token))) {
      shape += '?';
    } else {
      shape += text.substr(token.begin_byte, std::min<size_t>(token.end_byte - token.begin_byte, kMaxShapeBytes + 4));
    }
    if (shape.size() > kMaxShapeBytes) return abbreviated(shape, kMaxShapeBytes);
  }
  return shape;
}

}  // namespace graft::cypher
