// Keywords that are also names: `distinct - 1`, `not AND x`, `count {.key}`, `(where:Label)`.

#include "cypher/parser/parser_impl.h"
#include "cypher/parser/syntax_hints.h"

namespace graft::cypher {

// Tries each ambiguous word as a keyword and as a name. If all attempts fail, reports the error that came furthest.
Statement Parser::run() {
  QueryError furthest;
  size_t reached = 0, read_again = 0;
  for (;;) {
    try {
      return statement();
    } catch (const QueryError& error) {
      if (error.code != ErrorCode::kSyntax) throw;
      if (read_again == 0 || next_ > reached) {
        furthest = error;
        reached = next_;
      }
    }
    read_again += next_ + 1;
    if (read_again > kMaxRepeated || !next_reading()) {
      if (furthest.position) furthest.message += hint_for_parse_error(tokens_, furthest.position->offset);
      throw QueryError(furthest);
    }
    next_ = repeated_ = expected_at_ = 0;
    tallest_ = 0;
    no_bar_ = false;
    no_comprehension_.clear();
    names_.clear();
    expected_.clear();
  }
}

Parser::Reading Parser::choose_reading(Reading preferred, size_t ahead) {
  const bool failed = readings_.try_emplace(next_ + ahead, false).first->second;
  if (!failed) return preferred;
  return preferred == Reading::kKeyword ? Reading::kName : Reading::kKeyword;
}

// Backtracks to the last word that has an untried reading.
bool Parser::next_reading() {
  while (!readings_.empty() && readings_.rbegin()->second) readings_.erase(std::prev(readings_.end()));
  if (readings_.empty()) return false;
  readings_.rbegin()->second = true;
  return true;
}

bool Parser::is_keyword(std::string_view word, size_t ahead, Reading preferred) {
  if (!is_word(word, ahead)) return false;
  constexpr std::string_view kAfterNames[] = {",", ";", ".", ")", "]", "}"};
  const bool ends = token(ahead + 1).kind == TokenKind::kEnd ||
                    std::any_of(std::begin(kAfterNames), std::end(kAfterNames),
                                [&](std::string_view s) { return is_symbol(s, ahead + 1); });
  if (ends) return false;
  return !names_.contains(token(ahead).raw) || choose_reading(preferred, ahead) == Reading::kKeyword;
}

bool Parser::keyword(std::string_view w, Reading preferred) {
  return is_keyword(w, 0, preferred) ? word(w) : expected(w);
}

// A pattern declares its variables, so the name need not have occurred before.
bool Parser::element_variable_follows() {
  if (!is_word("WHERE") && !is_word("IS")) return is_name();
  const bool ends = is_symbol(")", 1) || is_symbol("]", 1) || is_symbol(":", 1) || is_symbol("{", 1);
  return choose_reading(ends ? Reading::kName : Reading::kKeyword) == Reading::kName;
}

}  // namespace graft::cypher
