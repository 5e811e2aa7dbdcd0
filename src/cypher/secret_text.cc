#include "cypher/secret_text.h"

#include <algorithm>
#include <utility>

#include "base/secret.h"
#include "cypher/parser/lexer.h"

namespace graft::cypher {
namespace {

char small_letter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

constexpr WordSearch kPassword("password");

// Follows a statement token by token and knows which of its strings are passwords: all that come after PASSWORD in
// CREATE USER and ALTER USER, and the arguments of secret calls.
class PasswordFinder {
 public:
  explicit PasswordFinder(std::span<const SecretCall> calls) : calls_(calls) {}

  // Whether this token is one. Tokens come in order.
  bool is_secret(const LexToken& token) {
    const bool names_provider = std::exchange(after_auth_, false);
    switch (token.kind) {
      case TokenKind::kStringHead:
      case TokenKind::kStringMiddle:
      case TokenKind::kStringTail:
      case TokenKind::kString: return in_call_ ? argument_ >= first_secret_ : after_password_ && !names_provider;
      case TokenKind::kSymbol: note_symbol(token.raw); return false;
      case TokenKind::kIdentifier: note_word(token.raw); return false;
      case TokenKind::kEscaped: note_name(token.value); return false;
      default: return false;
    }
  }
  // Whether there was a place for one; a parameter may stand there.
  bool found() const { return found_; }

 private:
  void note_word(std::string_view raw) {
    std::string word(raw);
    std::transform(word.begin(), word.end(), word.begin(), small_letter);
    if (word == "create" || word == "alter") {
      begins_command_ = true;
    } else if (word == "user" && begins_command_) {
      is_user_command_ = true;
    } else if (word != "or" && word != "replace" && word != "current") {
      begins_command_ = false;
    }
    after_password_ |= is_user_command_ && word == "password";
    after_auth_ = (word == "auth" && name_ == "set") || (word == "provider" && name_ == "auth");
    found_ |= after_password_;
    note_name(word);
  }

  void note_name(std::string_view name) {
    constexpr size_t kMaxKept = 128;  // more than any procedure's name
    if (!after_dot_) name_.clear();
    else if (name_.size() < kMaxKept) name_ += '.';
    for (char c : name.substr(0, kMaxKept - name_.size())) name_ += small_letter(c);
    after_dot_ = false;
  }

  void note_symbol(std::string_view symbol) {
    after_dot_ = symbol == ".";
    begins_command_ = false;
    if (symbol == "(" || symbol == "[" || symbol == "{") {
      if (!in_call_ && symbol == "(") begin_call();
      ++depth_;
    } else if (symbol == ")" || symbol == "]" || symbol == "}") {
      --depth_;
      in_call_ &= depth_ > call_depth_;
    } else if (symbol == "," && depth_ == call_depth_ + 1) {
      ++argument_;
    }
  }

  void begin_call() {
    const auto call = std::ranges::find_if(
        calls_, [&](const SecretCall& known) { return name_.starts_with(known.prefix) && known.word.is_in(name_); });
    if (call == calls_.end()) return;
    found_ = in_call_ = true;
    call_depth_ = depth_;
    argument_ = 0;
    first_secret_ = call->first_secret;
  }

  const std::span<const SecretCall> calls_;
  std::string name_;  // the last one, in lower case, with its dots
  int depth_ = 0, call_depth_ = 0, argument_ = 0, first_secret_ = 0;
  bool after_dot_ = false, in_call_ = false, begins_command_ = false, is_user_command_ = false, after_password_ = false,
       after_auth_ = false, found_ = false;
};

// For a text that cannot be tokenized: its prefix up to the first string, and the error.
std::string malformed_beginning(const std::string& text, const Position& wrong) {
  const size_t quote = text.find_first_of("'\"");
  if (quote == std::string::npos) return text;
  const size_t at = after_characters(text, 0, wrong.offset);
  std::string out = text.substr(0, quote) + "'" + std::string(kHiddenSecret);
  if (at <= quote || at >= text.size() || text[at] == '\'' || text[at] == '"') return out;  // the string is not closed
  return out + (text[at] == '\\' ? "" : "' ") + text.substr(at, after_characters(text, at, 2) - at);
}

// Replaces a text that cannot be tokenized. The result has no passwords, and fails too: a part must never run.
std::string malformed_substitute(const std::string& text, const QueryError& error) {
  if (!error.position) return std::string(kMaxStatementTokens + 1, '*');
  std::string out = malformed_beginning(text, *error.position);
  try {
    tokenize(out, MalformedEscapes::kRefuse);
    return out + "\n'";  // the cut has removed the fault, for instance at a quote in a comment
  } catch (const QueryError&) {
    return out;
  }
}

bool is_word_among(const LexToken& token, std::initializer_list<std::string_view> lower_case) {
  return token.kind == TokenKind::kIdentifier && std::ranges::any_of(lower_case, [&token](std::string_view word) {
           return std::ranges::equal(token.raw, word, {}, small_letter);
         });
}

// Whether a password begins at tokens[i], which PasswordFinder has not taken for one: it lacks its quotes, or the
// command is mistyped. No valid statement has such a place.
bool is_stray_password(const std::vector<LexToken>& tokens, size_t i) {
  const auto follows = [&](size_t back, std::initializer_list<std::string_view> words) {
    return i >= back && is_word_among(tokens[i - back], words);
  };
  const LexToken& token = tokens[i];
  if (token.kind == TokenKind::kParameter || token.kind == TokenKind::kEnd) return false;
  if (token.kind == TokenKind::kSymbol && token.raw != "@") return false;
  if (is_word_among(token, {"change", "from", "on"})) return false;
  const size_t back = follows(1, {"from"}) ? 2 : follows(1, {"to"}) && follows(3, {"from"}) ? 4 : 1;
  return follows(back, {"password"}) && follows(back + 1, {"set", "plaintext", "encrypted"});
}

// Whether the text gives no password, and has no other lexical fault than malformed escapes, which a dialect may allow.
bool only_mentions_passwords(const std::string& text, std::span<const SecretCall> calls) {
  std::vector<LexToken> tokens;
  try {
    tokens = tokenize(text, MalformedEscapes::kKeepAsText);
  } catch (const QueryError&) {
    return false;
  }
  PasswordFinder finder(calls);
  bool gives_password = false;
  for (size_t i = 0; i < tokens.size(); ++i)
    gives_password |= finder.is_secret(tokens[i]) || is_stray_password(tokens, i);
  for (LexToken& token : tokens) wipe(&token.value);
  return !gives_password && !finder.found();
}

}  // namespace

bool WordSearch::is_in(std::string_view text) const {
  for (size_t end = word_.size(); end <= text.size(); end += skip_[static_cast<uint8_t>(text[end - 1])]) {
    const std::string_view here = text.substr(end - word_.size(), word_.size());
    if (std::equal(here.rbegin(), here.rend(), word_.rbegin(), [](char a, char b) { return small_letter(a) == b; }))
      return true;
  }
  return false;
}

bool take_secrets(std::string* text, std::vector<std::pair<std::string, graph::Value>>* parameters,
                  std::span<const SecretCall> calls) {
  const auto is_named = [&](const SecretCall& call) { return call.word.is_in(*text); };
  if (!kPassword.is_in(*text) && std::ranges::none_of(calls, is_named)) return false;
  std::vector<LexToken> tokens;
  std::string out;
  try {
    tokens = tokenize(*text, MalformedEscapes::kRefuse);
  } catch (const QueryError& error) {
    if (only_mentions_passwords(*text, calls)) return false;
    out = malformed_substitute(*text, error);
    wipe(text);
    *text = std::move(out);
    return true;
  }
  PasswordFinder finder(calls);
  std::string name(kHiddenSecret);
  size_t kept = 0, number = 1;
  for (size_t i = 0; i < tokens.size() && kept < text->size(); ++i) {
    const LexToken& token = tokens[i];
    if (finder.is_secret(token)) {
      out.append(*text, kept, token.begin_byte - kept).append("$`").append(name).append("`");
      kept = token.end_byte;
      parameters->emplace_back(name, graph::Value::string(token.value));
      name = std::string(kHiddenSecret) + std::to_string(++number);  // the next one needs a name of its own
    } else if (is_stray_password(tokens, i)) {
      out.append(*text, kept, token.begin_byte - kept).append(kHiddenSecret);
      kept = text->size();
    }
  }
  for (LexToken& token : tokens) wipe(&token.value);
  if (kept == 0) return finder.found();
  out.append(*text, kept);
  wipe(text);
  *text = std::move(out);
  return true;
}

}  // namespace graft::cypher
