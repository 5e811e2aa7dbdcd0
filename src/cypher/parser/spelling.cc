#include "cypher/parser/spelling.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <string>

#include "base/work_meter.h"
#include "cypher/parser/parser_impl.h"

namespace graft::cypher {
namespace {

constexpr char kNameMark = '`';

// Returns an empty string for an optional token.
std::string normal_form(std::span<const LexToken> tokens, size_t i) {
  const LexToken& t = tokens[i];
  const auto is = [&](size_t at, std::string_view raw) { return at < tokens.size() && tokens[at].raw == raw; };
  const auto is_empty_box = [&](size_t at) {
    return is(at - 1, "-") && is(at, "[") && is(at + 1, "]") && is(at + 2, "-");
  };
  if (t.redundant || is_empty_box(i) || is_empty_box(i - 1)) return "";
  if (t.kind == TokenKind::kString) return "'" + t.value;
  if (t.kind == TokenKind::kEscaped) return kNameMark + t.value;
  if (t.kind != TokenKind::kIdentifier) return std::string(t.raw);
  if (t.read_as_name && !is(i + 1, "(")) return kNameMark + std::string(t.raw);
  const std::string word = absl::AsciiStrToLower(std::string(t.raw));
  return word == "match" && is(i - 1, "{") ? "" : word;
}

std::vector<std::string_view> significant_tokens(const Expr& e) {
  WorkMeter::steps(e.spelling.size());
  std::vector<std::string_view> out;
  std::ranges::copy_if(e.spelling, std::back_inserter(out), [](const std::string& t) { return !t.empty(); });
  return out;
}

}  // namespace

Expr* Parser::spelled_atom() {
  const size_t first = next_;
  Expr* e = atom();
  last_atom_ = e;
  if ((e->pattern == nullptr && e->query == nullptr) || !e->spelling.empty()) return e;
  if (spellings_ == nullptr) spellings_ = arena_->make<std::vector<std::string>>(tokens_.size());
  WorkMeter::steps(next_ - first);
  for (size_t i = first; i < next_; ++i) {
    if (!(*spellings_)[i].starts_with('\'')) (*spellings_)[i] = normal_form(tokens_, i);  // long texts are copied once
  }
  e->spelling = std::span(*spellings_).subspan(first, next_ - first);
  return e;
}

bool same_spelling(const Expr& a, const Expr& b) {
  return !a.spelling.empty() && significant_tokens(a) == significant_tokens(b);
}

std::vector<std::string_view> names_in_spelling(const Expr& e) {
  std::vector<std::string_view> names;
  std::string_view before;
  for (const std::string_view token : significant_tokens(e)) {
    if (token[0] == kNameMark && before != ".") names.push_back(token.substr(1));
    before = token;
  }
  return names;
}

}  // namespace graft::cypher
