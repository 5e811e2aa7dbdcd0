#include "tables/header_field.h"

#include <absl/strings/match.h>

namespace graft::tools {
namespace {

// Removes "(...)" or "{...}" from the end of *text, and returns the text between the brackets.
std::string_view take_enclosed(std::string_view* text, char open, char close) {
  const size_t at = text->rfind(open);
  if (!text->ends_with(close) || at == std::string_view::npos) return "";
  const std::string_view inner = text->substr(at + 1, text->size() - at - 2);
  *text = text->substr(0, at);
  *text = text->substr(0, text->find_last_not_of(" \t") + 1);  // leading blanks may belong to the name
  return inner;
}

}  // namespace

HeaderField split_header_field(std::string_view field, bool exact) {
  using enum SourceColumn::Role;
  const std::string_view options = take_enclosed(&field, '{', '}'), space = take_enclosed(&field, '(', ')');
  const size_t colon = field.rfind(':');
  if (colon == std::string_view::npos) return {};
  const std::string_view name = field.substr(0, colon);
  HeaderField parts{std::string(exact ? name : without_blanks(name)),
                    std::string(without_blanks(field.substr(colon + 1))), std::string(without_blanks(space)),
                    std::string(options), true};
  for (const auto role : {kId, kStart, kEnd, kLabel, kType, kIgnore})
    if (absl::EqualsIgnoreCase(parts.word, role_word(role))) parts.role = role;
  return parts;
}

const char* role_word(SourceColumn::Role role) {
  constexpr const char* kWords[] = {"", "ID", "START_ID", "END_ID", "LABEL", "TYPE", "IGNORE"};
  return kWords[static_cast<size_t>(role)];
}

}  // namespace graft::tools
