#include "graph/search/identifier_parts.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>

namespace graft::graph {
namespace {

struct IdentifierCharacter {
  enum class Kind : uint8_t { kOther, kUnderscore, kDigit, kCapital, kSmall };
  Kind kind;
  std::string_view bytes;  // with the accents that follow
};

std::vector<IdentifierCharacter> identifier_characters(std::string_view text) {
  using enum IdentifierCharacter::Kind;
  std::vector<IdentifierCharacter> characters;
  for (size_t at = 0; at < text.size();) {
    const size_t begin = at;
    UChar32 c = 0;
    U8_NEXT_OR_FFFD(text.data(), at, text.size(), c);  // NOLINT(bugprone-inc-dec-in-conditions): in ICU's macro
    if ((U_GET_GC_MASK(c) & U_GC_M_MASK) != 0 && !characters.empty()) {
      characters.back().bytes = {characters.back().bytes.begin(), text.begin() + at};
      continue;
    }
    const auto letter = u_isupper(c) != 0 ? kCapital : kSmall;
    const auto kind = c == '_' ? kUnderscore : u_isdigit(c) != 0 ? kDigit : u_isalpha(c) != 0 ? letter : kOther;
    characters.push_back({kind, text.substr(begin, at - begin)});
  }
  return characters;
}

// Whether the letter or digit at `at` belongs to the same part as the character before it.
bool continues_part(std::span<const IdentifierCharacter> characters, size_t at) {
  using enum IdentifierCharacter::Kind;
  const auto kind_at = [&](size_t place) { return place < characters.size() ? characters[place].kind : kOther; };
  const auto before = kind_at(at - 1), kind = kind_at(at);
  if (before != kCapital || kind == kDigit) return before == kind;
  if (kind == kSmall || kind_at(at + 1) != kSmall) return true;
  return characters[at + 1].bytes == "s" && kind_at(at + 2) != kSmall;
}

}  // namespace

std::vector<std::vector<std::string_view>> identifier_parts(std::string_view text) {
  using enum IdentifierCharacter::Kind;
  const std::vector<IdentifierCharacter> characters = identifier_characters(text);
  std::vector<std::vector<std::string_view>> identifiers;
  bool is_in_identifier = false;
  for (size_t at = 0; at < characters.size(); ++at) {
    const auto& [kind, bytes] = characters[at];
    if (kind == kOther) is_in_identifier = false;
    if (kind == kOther || kind == kUnderscore) continue;
    if (!is_in_identifier) identifiers.emplace_back();
    std::vector<std::string_view>& parts = identifiers.back();
    if (is_in_identifier && continues_part(characters, at)) parts.back() = {parts.back().begin(), bytes.end()};
    else parts.push_back(bytes);
    is_in_identifier = true;
  }
  return identifiers;
}

void keep_only_parts(std::vector<TextToken>* tokens) {
  // A whole identifier comes after its first part, and std::unique keeps the first of equal neighbours.
  const auto wholes = std::ranges::unique(*tokens, {}, &TextToken::position);
  tokens->erase(wholes.begin(), wholes.end());
}

}  // namespace graft::graph
