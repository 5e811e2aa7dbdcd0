#include "cypher/parser/syntax_hints.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include <absl/strings/ascii.h>

#include "base/utf8.h"
#include "cypher/parser/lexer.h"

namespace graft::cypher {
namespace {

bool equal_ignoring_case(std::string_view a, std::string_view b) {
  const auto upper = [](char c) { return absl::ascii_toupper(static_cast<unsigned char>(c)); };
  return std::ranges::equal(a, b, {}, upper, upper);
}

std::string hint_line(const std::string& advice) { return advice.empty() ? "" : "\nHint: " + advice; }

std::string sql_advice(const SqlPhrase& phrase) {
  return std::string(phrase.words) + " is SQL. " + std::string(phrase.advice);
}

// A part of Neo4j that Graft does not have.
struct MissingFeature {
  std::vector<std::string_view> phrases;
  std::string_view prefix;  // of its functions and procedures
  std::string_view advice;
};

const std::vector<MissingFeature>& missing_features() {
  static const std::vector<MissingFeature> kFeatures = {
      {{"AUTH RULE", "AUTH RULES"},
       "abac.",
       "Graft has no AUTH RULE. Grant roles to users, or map the groups of a single sign-on to roles."},
      {{"WITH SECRET", "READ SECRET", "READ SECRETS", "WRITE SECRETS", "SHOW SECRETS", "SECRETS MANAGEMENT"},
       "secret",
       "Graft stores no secrets. Pass such a value as a parameter, and load a protected file by a signed URL."},
      {{"debugSession"},
       "debug.",
       "Graft has no Cypher debugger. PROFILE shows the rows and the work of each operator."}};
  return kFeatures;
}

// The tokens around the one at which the parser has failed.
class FailedPlace {
 public:
  FailedPlace(std::span<const LexToken> tokens, size_t failed) : tokens_(tokens), failed_(failed) {
    size_t closed = 0;
    for (size_t at = failed; at-- > 1 && !callee_;) {
      if (is(at, ")")) ++closed;
      else if (is(at, "(") && closed > 0) --closed;
      else if (is(at, "(")) callee_ = at - 1;
    }
  }

  std::string advice() const {
    for (const MissingFeature& feature : missing_features()) {
      if (std::ranges::any_of(feature.phrases, [&](std::string_view phrase) { return has(phrase); }))
        return std::string(feature.advice);
    }
    const SqlPhrase* longest = nullptr;
    for (const SqlPhrase& phrase : sql_phrases()) {
      if (has(phrase.words) && (longest == nullptr || phrase.words.size() > longest->words.size())) longest = &phrase;
    }
    return longest != nullptr ? sql_advice(*longest) : beginners_advice();
  }

 private:
  bool is(size_t at, std::string_view text) const {
    return at < tokens_.size() && equal_ignoring_case(tokens_[at].raw, text);
  }
  bool follows(std::string_view text) const { return failed_ > 0 && is(failed_ - 1, text); }

  // The parser takes the last word of a phrase such as DELETE FROM for a variable, and so fails only behind the phrase.
  // A call such as CAST fails in its arguments.
  bool has(std::string_view phrase) const {
    std::vector<std::string_view> words;
    for (const auto word : std::views::split(phrase, ' ')) words.emplace_back(word.begin(), word.end());
    const auto begins_at = [&](size_t at) {
      return std::ranges::all_of(words, [&](std::string_view word) { return is(at++, word); });
    };
    const size_t reach = words.size() > 1 ? std::min(words.size(), failed_) : 0;
    for (size_t at = failed_ - reach; at <= failed_; ++at) {
      if (begins_at(at)) return true;
    }
    return callee_ && begins_at(*callee_);
  }

  std::string beginners_advice() const {
    if (tokens_[failed_].kind == TokenKind::kParameter) {
      const std::string parameter = abbreviated(tokens_[failed_].raw, 80);
      if (follows(":")) return "To take a label or a type from a parameter, write `:$(" + parameter + ")`.";
      if (follows(".")) return "To take a property's name from a parameter, write `n[" + parameter + "]`.";
    }
    if (is(failed_, "=") && follows("=")) return "Compare with a single `=`.";
    if (is(failed_, ",") && callee_ && is(*callee_, "IN")) return "A list has square brackets: `x IN [1, 2]`.";
    return "";
  }

  std::span<const LexToken> tokens_;
  size_t failed_;
  std::optional<size_t> callee_;  // the token before the innermost parenthesis that is still open
};

}  // namespace

std::string hint_for_parse_error(std::span<const LexToken> tokens, size_t failed_offset) {
  const auto failed =
      std::ranges::find_if(tokens, [&](const LexToken& token) { return token.position.offset == failed_offset; });
  if (failed == tokens.end()) return "";
  return hint_line(FailedPlace(tokens, static_cast<size_t>(failed - tokens.begin())).advice());
}

std::string hint_for_unknown_function(std::string_view name) {
  for (const SqlPhrase& phrase : sql_phrases()) {
    if (equal_ignoring_case(phrase.words, name)) return hint_line(sql_advice(phrase));
  }
  return "";
}

std::string hint_for_missing_feature(std::string_view name) {
  for (const MissingFeature& feature : missing_features()) {
    if (equal_ignoring_case(name.substr(0, feature.prefix.size()), feature.prefix))
      return hint_line(std::string(feature.advice));
  }
  return "";
}

}  // namespace graft::cypher
