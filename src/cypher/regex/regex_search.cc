#include "cypher/regex/regex_search.h"

namespace graft::cypher {
namespace {

struct ReplacementPiece {
  std::string_view text;
  std::optional<size_t> group{};  // in place of the text
};

[[noreturn]] void refuse_replacement(const std::string& why) {
  throw_error(ErrorCode::kArgument,
              "The replacement " + why + "; write \\$ for a dollar sign and \\\\ for a backslash");
}

// After the $. Further digits belong to the number as long as there is such a group.
size_t take_group_reference(std::string_view* rest, const RegexMatches& matches) {
  const auto digit = [&] { return rest->empty() ? size_t{10} : static_cast<unsigned char>((*rest)[0] - '0'); };
  if (rest->starts_with('{') && rest->find('}') != std::string_view::npos) {
    const size_t close = rest->find('}');
    const auto named = matches.names.find(std::string(rest->substr(1, close - 1)));
    if (named == matches.names.end()) refuse_replacement("names a group that the pattern does not have");
    rest->remove_prefix(close + 1);
    return named->second;
  }
  if (digit() > 9 || digit() >= matches.groups) refuse_replacement("has a $ without the number of a group");
  size_t number = 0;
  for (; digit() <= 9 && number * 10 + digit() < matches.groups; rest->remove_prefix(1)) number = number * 10 + digit();
  return number;
}

std::vector<ReplacementPiece> replacement_pieces(QueryContext& context, std::string_view rest,
                                                 const RegexMatches& matches) {
  std::vector<ReplacementPiece> pieces;
  while (!rest.empty()) {
    context.tick();
    const char first = rest[0];
    if (first == '$' || first == '\\') rest.remove_prefix(1);
    if (first == '$') {
      pieces.push_back({"", take_group_reference(&rest, matches)});
      continue;
    }
    if (rest.empty()) refuse_replacement("ends with a backslash");
    pieces.push_back({rest.substr(0, rest.find_first_of("$\\", 1))});
    rest.remove_prefix(pieces.back().text.size());
  }
  return pieces;
}

}  // namespace

std::string replace_matches(QueryContext& context, std::string_view text, std::string_view pattern,
                            std::string_view replacement) {
  const RegexMatches matches = find_matches(context, text, pattern);
  if (matches.size() == 0) return std::string(text);
  const std::vector<ReplacementPiece> pieces = replacement_pieces(context, replacement, matches);
  std::string out;
  const auto append = [&](std::string_view part) {
    context.tick();
    if (out.size() + part.size() > out.capacity()) context.room_for(2 * (out.size() + part.size()));
    out += part;
  };
  size_t at = 0;
  for (size_t i = 0; i < matches.size(); at = matches.end(i++)) {
    append(text.substr(at, matches.begin(i) - at));
    for (const ReplacementPiece& piece : pieces)
      append(piece.group ? matches.group(i, *piece.group).value_or("") : piece.text);
  }
  append(text.substr(at));
  return out;
}

}  // namespace graft::cypher
