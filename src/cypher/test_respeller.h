#pragma once

// Spells a query in another way without changing its meaning: parentheses, backticks, letter case, comments, keywords
// as the names of variables, further WITHs, and subqueries that declare the query's names again.

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "cypher/test_query_outline.h"

namespace graft::cypher {

class Respeller {
 public:
  Respeller(const QueryOutline& outline, uint32_t seed) : outline_(outline), tokens_(outline.tokens), random_(seed) {
    choose_names();
  }

  // The new name of a variable or column.
  std::string renamed(const std::string& name) const {
    const auto found = new_names_.find(name);
    return found == new_names_.end() ? name : found->second;
  }

  // Whether text() has added a WHERE, which has to see rows that the plain spelling may never produce.
  bool has_added_filter() const { return has_added_filter_; }

  std::string text() {
    std::string out;
    std::multiset<size_t> closings;
    for (size_t i = 0; tokens_[i].kind != TokenKind::kEnd; ++i) {
      const bool as_it_is = outline_.column_texts.contains(i);
      out += as_it_is && outline_.column_texts.contains(i - 1) ? gap_before(i) : blank_before(i);
      if (outline_.clause_starts.contains(i) && one_in(3)) out += idle_clause() + " ";
      if (const auto operand = outline_.operands.find(i); !as_it_is && may_parenthesise(operand) && one_in(4)) {
        out += "(";
        closings.insert(operand->second);
      }
      out += as_it_is ? std::string(tokens_[i].raw) : spelling(i);
      out.append(closings.count(i), ')');
    }
    return out;
  }

 private:
  static constexpr std::string_view kKeywords[] = {
      "AND",    "ANY",      "AS",    "ASC",    "BY",      "CALL",   "CREATE", "DELETE", "DESC",     "DETACH",
      "ELSE",   "END",      "ENDS",  "FINISH", "FOREACH", "INDEX",  "LIMIT",  "LOAD",   "MATCH",    "MERGE",
      "ON",     "OPTIONAL", "OR",    "ORDER",  "REMOVE",  "RETURN", "SEEK",   "SET",    "SHORTEST", "SKIP",
      "STARTS", "THEN",     "UNION", "UNWIND", "USE",     "USING",  "WITH",   "XOR",    "YIELD"};
  // These may stand before an expression, so that `not - 1` or `distinct [0]` are read as keywords.
  static constexpr std::string_view kPrefixKeywords[] = {"ALL",   "BOTH",     "CASE",   "COLLECT", "CONTAINS",
                                                         "COUNT", "DISTINCT", "EXISTS", "FROM",    "IN",
                                                         "IS",    "NOT",      "WHEN",   "WHERE"};

  static bool has(std::span<const std::string_view> words, std::string_view word) {
    return std::find(words.begin(), words.end(), word) != words.end();
  }
  static std::string in_case(std::string_view text, bool upper) {
    std::string out(text);
    for (char& c : out)
      c = static_cast<char>(upper ? std::toupper(static_cast<unsigned char>(c))
                                  : std::tolower(static_cast<unsigned char>(c)));
    return out;
  }
  static std::string backticked(const std::string& name) {
    std::string out = "`";
    for (char c : name) out.append(c == '`' ? 2 : 1, c);
    return out + "`";
  }
  bool one_in(uint32_t n) { return random_() % n == 0; }
  template <class List>
  auto pick(const List& list) {
    return list[random_() % std::size(list)];
  }

  // Two keywords side by side may have a second reading, so a prefix keyword is the only new name of its query.
  void choose_names() {
    std::set<std::string> taken;
    for (size_t i = 0; i < tokens_.size(); ++i) taken.insert(outline_.name_at(i));
    std::set<std::string> names;
    for (size_t i : outline_.variables) names.insert(outline_.name_at(i));
    names_.assign(names.begin(), names.end());
    std::shuffle(names_.begin(), names_.end(), random_);
    const bool prefix = one_in(2);
    for (const std::string& name : names_) {
      if (outline_.returns_star || outline_.fixed_names.contains(name) || is_constant(name)) continue;
      const std::string word = in_case(prefix ? pick(kPrefixKeywords) : pick(kKeywords), false);
      if (!taken.insert(word).second) continue;
      new_names_[name] = word;
      if (prefix) return;
    }
  }
  static bool is_constant(const std::string& name) {
    constexpr std::string_view kConstants[] = {"NAN", "INF", "INFINITY"};
    return has(kConstants, in_case(name, true));
  }

  // Whether a prefix keyword at this place can only be a name.
  bool is_clearly_a_name(size_t i) const {
    constexpr std::string_view kBeginOperands[] = {"-", "+", "[", "(", "{", "*"};
    constexpr std::string_view kEndOperands[] = {"AS", "AND", "OR", "IS", "THEN", "ELSE", "END", "ORDER", "WHERE"};
    const LexToken& next = tokens_[i + 1];
    if (next.kind == TokenKind::kEnd) return true;
    if (next.kind == TokenKind::kSymbol) return !has(kBeginOperands, next.raw);
    return has(kEndOperands, next.raw) && tokens_[i + 2].kind != TokenKind::kSymbol &&
           !outline_.operands.contains(i + 2);
  }

  std::string spelling(size_t i) {
    const LexToken& token = tokens_[i];
    const std::string name = outline_.name_at(i);
    if (outline_.variables.contains(i) && !is_constant(name)) {
      const std::string now = renamed(name);
      const bool needs_backticks = (now == name && token.kind == TokenKind::kEscaped) ||
                                   (has(kPrefixKeywords, in_case(now, true)) && !is_clearly_a_name(i));
      return needs_backticks || one_in(5) ? backticked(now) : now;
    }
    if (token.kind != TokenKind::kIdentifier) return std::string(token.raw);
    const std::string_view before = i == 0 ? "" : tokens_[i - 1].raw;
    if (outline_.labels.contains(i) || before == ".") return one_in(4) ? backticked(name) : name;
    const bool keyword =
        (has(kKeywords, name) || has(kPrefixKeywords, name)) && before != ":" && tokens_[i + 1].raw != ":";
    return (keyword || outline_.functions.contains(i)) && one_in(2) ? in_case(name, !keyword) : name;
  }

  // (a) - -(b) is read as a pattern, and ALL (x) as a call.
  bool may_parenthesise(std::map<size_t, size_t>::const_iterator operand) const {
    if (operand == outline_.operands.end()) return false;
    if (in_case(tokens_[operand->first - 1].raw, true) == "ALL") return false;
    const size_t after = operand->second + 1;
    return (tokens_[after].raw != "-" && tokens_[after].raw != "<") ||
           (tokens_[after + 1].raw != "-" && tokens_[after + 1].raw != "[");
  }

  std::string gap_before(size_t i) const {
    return i == 0 ? "" : std::string(tokens_[i - 1].raw.end(), tokens_[i].raw.begin());
  }
  std::string blank_before(size_t i) {
    constexpr std::string_view kBlanks[] = {" ", "\n", "\t ", " /* RETURN ' */ ", " // \" ) `\n", "\r\n"};
    return one_in(6) ? std::string(pick(kBlanks)) : gap_before(i);
  }

  // A clause that lets every row pass, unless one of the query's variables reaches a place that declares it anew.
  std::string idle_clause() {
    constexpr std::string_view kClauses[] = {
        " WITH *", " WITH * WHERE any(@ IN [1] WHERE @ = 1)",
        " WITH * WHERE COUNT { CALL () { UNWIND [1, 2] AS @ RETURN @ AS inner_ } RETURN inner_ } = 2",
        " WITH * WHERE EXISTS { CALL { WITH 1 AS @ RETURN @ AS inner_ } WITH inner_ WHERE inner_ = 1 }",
        " WITH * WHERE COLLECT { CALL () { OPTIONAL MATCH (@:No) RETURN count(@) AS inner_ } RETURN inner_ } = [0]"};
    const std::string name = backticked(names_.empty() ? "x" : renamed(pick(names_)));
    std::string out;
    for (char c : pick(kClauses)) out += c == '@' ? name : std::string(1, c);
    has_added_filter_ |= out != kClauses[0];
    return out;
  }

  const QueryOutline& outline_;
  const std::vector<LexToken>& tokens_;
  std::mt19937 random_;
  std::vector<std::string> names_;
  std::map<std::string, std::string> new_names_;
  bool has_added_filter_ = false;
};

}  // namespace graft::cypher
