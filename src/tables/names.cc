#include "tables/names.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

namespace graft::tools {
namespace {

bool is_noun_or_plural(const std::string& noun, const std::string& name) {
  constexpr std::pair<std::string_view, const char*> kEndings[] = {
      {"", ""},      {"", "s"},    {"s", "ses"}, {"x", "xes"},  {"h", "hes"},         {"o", "oes"},
      {"z", "zes"},  {"y", "ies"}, {"f", "ves"}, {"fe", "ves"}, {"person", "people"}, {"child", "children"},
      {"man", "men"}};
  return !noun.empty() && name.starts_with(noun.front()) && std::ranges::any_of(kEndings, [&](const auto& ending) {
    return noun.ends_with(ending.first) && noun.substr(0, noun.size() - ending.first.size()) + ending.second == name;
  });
}

}  // namespace

std::vector<std::string> words_of_name(std::string_view name) {
  std::vector<std::string> words(1);
  unsigned char before = ' ';
  for (const char byte : name) {
    const auto c = static_cast<unsigned char>(byte);
    const bool letter = absl::ascii_isalnum(c) || c >= 0x80;
    if (!letter || (absl::ascii_isupper(c) && absl::ascii_islower(before))) words.emplace_back();
    if (letter) words.back() += absl::ascii_tolower(c);
    before = c;
  }
  std::erase(words, "");
  return words;
}

std::string joined_name(std::string_view name) { return absl::StrJoin(words_of_name(name), ""); }

std::vector<std::string> endings_of_name(std::string_view name) {
  std::vector<std::string> endings = words_of_name(name);
  for (size_t i = endings.size(); i > 1; --i) endings[i - 2] += endings[i - 1];
  return endings;
}

bool is_same_noun(const std::string& a, const std::string& b) {
  return is_noun_or_plural(a, b) || is_noun_or_plural(b, a);
}

bool is_label_with_key(const std::string& column, const std::string& label, const std::string& key) {
  const std::string name = joined_name(column), ending = joined_name(key);
  return name.ends_with(ending) && is_same_noun(name.substr(0, name.size() - ending.size()), joined_name(label));
}

bool is_own_id(const std::string& column) {
  static const std::set<std::string> kNames = {"id",  "key",   "uuid",   "pk",        "no",     "nr",  "index",   "idx",
                                               "row", "rowid", "rownum", "rownumber", "edgeid", "eid", "unnamed0"};
  return kNames.contains(joined_name(column));
}

bool agree_exactly(const std::string& column, const std::string& label, const std::string& key) {
  return is_label_with_key(column, label, key) || (joined_name(column) == joined_name(key) && !is_own_id(key));
}

}  // namespace graft::tools
