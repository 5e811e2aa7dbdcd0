#pragma once

// Splits query text into tokens with their positions. Throws QueryError (kSyntax) for a stray character, an unclosed
// string or comment, a malformed number, and on request a malformed escape.

#include <string>
#include <string_view>
#include <vector>

#include "cypher/parser/position.h"

namespace graft::cypher {

enum class TokenKind : uint8_t {
  kEnd,
  kIdentifier,  // keywords too: none is reserved by the lexer
  kEscaped,     // `name`: value holds the name
  kString,      // value holds the decoded text
  // s'head{a}middle{b}tail': the tokens of the expressions stand between these. value holds the decoded text.
  kStringHead,
  kStringMiddle,
  kStringTail,
  kInteger,  // decimal, 0x..., 0o...; raw holds the digits
  kFloat,
  kParameter,  // $name: value holds the name
  kSymbol,     // raw: one of ( ) [ ] { } , . .. ; : :: + - * / % ^ = =~ <> < <= > >= | || & ! += $ @
               // or a typographic form of - < >, for patterns: then value holds the plain one
};

struct LexToken {
  TokenKind kind = TokenKind::kEnd;
  bool read_as_name = false;  // set by the parser: it is no keyword here
  bool redundant = false;     // set by the parser: a parenthesis around a single operand
  Position position;
  uint32_t end_offset = 0;  // in code points
  uint32_t begin_byte = 0, end_byte = 0;
  int match = -1;        // index of the closing bracket, for ( [ {
  std::string_view raw;  // points into the text
  std::string value;
};

// Bounds the memory for parsing, which no other limit covers. The error for more tokens is the only one without a
// position.
inline constexpr size_t kMaxStatementTokens = 1'000'000;

// What a \u in a string means if it denotes no character. The choice never changes where a token ends, so callers that
// only look for words or cut a text into statements keep such escapes, and leave the decision to the parser.
enum class MalformedEscapes : uint8_t { kKeepAsText, kRefuse };

// The last token is kEnd. `text` must be valid UTF-8 (else an error) and outlive the tokens.
std::vector<LexToken> tokenize(std::string_view text, MalformedEscapes escapes = MalformedEscapes::kKeepAsText);

// The byte offset `count` UTF-8 characters after byte `at`, or the end of the text.
size_t after_characters(std::string_view text, size_t at, uint32_t count);

}  // namespace graft::cypher
