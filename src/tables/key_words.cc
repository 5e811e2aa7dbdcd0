#include "tables/key_words.h"

#include <absl/strings/ascii.h>

#include <span>

namespace graft::tools {
namespace {

using WordList = std::span<const std::string_view>;

// "uuid" comes first, because it also ends in "id".
constexpr std::string_view kKeySuffixes[] = {"uuid", "id", "key", "code", "number", "no"};

constexpr std::string_view kIdWords[] = {"id", "key", "uuid", "node", "vertex", "index", "idx", "v"};
constexpr std::string_view kStartWords[] = {"from", "source", "src"};
constexpr std::string_view kEndWords[] = {"to", "target", "dst", "tgt", "dest", "destination"};
// These words may name a relationship's ends, but also a span of time or other properties.
constexpr std::string_view kVagueStartWords[] = {"start", "origin", "head", "subject", "out"};
constexpr std::string_view kVagueEndWords[] = {"end", "tail", "object", "in"};
constexpr std::string_view kRowWords[] = {"id",    "key",          "uuid", "index", "idx",     "row",
                                          "rowid", "eid",          "pk",   "no",    "nr",      "edge",
                                          "rel",   "relationship", "link", "0",     "unnamed", "edgeid"};
constexpr std::string_view kPropertyWords[] = {"weight", "type",   "label", "relation", "predicate", "since",
                                               "date",   "time",   "year",  "at",       "timestamp", "count",
                                               "score",  "rating", "value", "amount",   "cost",      "distance"};
// Columns with these names hold measures. Their small integers may equal node ids without being a relationship's ends.
constexpr std::string_view kMeasureWords[] = {
    "strength", "stars", "km",   "miles",  "length",  "duration", "minutes",   "hours",     "days",
    "years",    "age",   "rank", "price",  "qty",     "quantity", "capacity",  "frequency", "priority",
    "position", "order", "size", "sign",   "percent", "month",    "day",       "stops",     "times",
    "votes",    "grade", "dist", "degree", "share",   "total",    "confidence"};
constexpr std::string_view kRowNumberWords[] = {"index", "idx", "row", "unnamed"};

// These words name a node's role in a relationship between nodes of the same kind.
constexpr std::string_view kPeerWords[] = {"friend",   "parent",   "child",    "boss",      "manager", "sender",
                                           "follower", "followee", "neighbor", "neighbour", "other",   "left",
                                           "first",    "next",     "cited",    "winner"};
constexpr size_t kSharedLetters = 4;  // follower and followed

bool is_listed(std::string_view word, WordList words) { return std::ranges::find(words, word) != words.end(); }

bool has_word_of(const std::string& name, WordList list) {
  return std::ranges::any_of(words_of_name(name), [&](const std::string& word) { return is_listed(word, list); });
}

bool is_same_noun(const std::string& a, const std::string& b) {
  return is_noun_or_plural(a, b) || is_noun_or_plural(b, a);
}

}  // namespace

KeyName split_key_name(const std::string& column) {
  NameWords words = words_of_name(column);
  if (words.size() > 1 && words.front() == "id") return {{words.begin() + 1, words.end()}, "id"};
  for (const std::string_view suffix : kKeySuffixes) {
    if (words.empty() || !words.back().ends_with(suffix)) continue;
    words.back().resize(words.back().size() - suffix.size());
    std::erase(words, "");
    return {words, std::string(suffix)};
  }
  return {words};
}

bool is_noun_or_plural(const std::string& noun, const std::string& name) {
  constexpr std::pair<std::string_view, const char*> kEndings[] = {
      {"", ""},      {"", "s"},    {"s", "ses"}, {"x", "xes"},  {"h", "hes"},         {"o", "oes"},
      {"z", "zes"},  {"y", "ies"}, {"f", "ves"}, {"fe", "ves"}, {"person", "people"}, {"child", "children"},
      {"man", "men"}};
  return !noun.empty() && name.starts_with(noun.front()) && std::ranges::any_of(kEndings, [&](const auto& ending) {
    return noun.ends_with(ending.first) && noun.substr(0, noun.size() - ending.first.size()) + ending.second == name;
  });
}

std::string noun_of_name(std::string name) {
  std::erase_if(name, [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); });
  std::string noun;
  for (const std::string& word : words_of_name(name))
    if (!is_listed(word, kIdWords) && !is_listed(word, kStartWords) && !is_listed(word, kEndWords)) noun += word;
  if (noun.size() > 2 && noun.ends_with("id")) noun.resize(noun.size() - 2);
  return noun;
}

NameHint hint_of_name(const std::string& name, size_t column) {
  const std::vector<std::string> words = words_of_name(name);
  const auto count = [&](WordList list) {
    return static_cast<size_t>(std::ranges::count_if(words, [&](const auto& word) { return is_listed(word, list); }));
  };
  NameHint hint{.column = column, .id = count(kIdWords) != 0, .own_id = count(kRowWords) == words.size()};
  hint.property = !hint.id && count(kPropertyWords) != 0;
  const size_t starts = count(kStartWords) + count(kVagueStartWords), ends = count(kEndWords) + count(kVagueEndWords);
  if (hint.property || starts + ends != 1) return hint;
  hint.start = starts == 1;
  hint.end = ends == 1;
  hint.certain = count(kIdWords) + 1 == words.size() && (hint.id || count(kStartWords) + count(kEndWords) == 1);
  return hint;
}

// "FromNodeId", "~from", "from_node_id" and "fromid" begin with the same word.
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
  for (const std::string_view suffix : {"id", "node"}) {
    if (words.empty() || !words[0].ends_with(suffix)) continue;
    const std::string stem = words[0].substr(0, words[0].size() - suffix.size());
    const std::string_view side = std::string_view(stem).substr(0, stem.rfind("node"));
    if (!is_listed(side, kStartWords) && !is_listed(side, kEndWords) && side != "start" && side != "end") continue;
    words[0] = stem;
    words.emplace_back(suffix);
  }
  return words;
}

bool is_named_after(const std::string& name, const EndNodes& nodes) {
  const std::string noun = noun_of_name(name), label = noun_of_name(nodes.label);
  return is_same_noun(noun_of_name(name.substr(0, name.find('.'))), label) || is_same_noun(noun, label) ||
         is_same_noun(noun, noun_of_name(nodes.key)) || is_same_noun(noun, noun_of_name(nodes.label + ' ' + nodes.key));
}

bool suggests_reference(const std::string& name) {
  const NameHint hint = hint_of_name(name, 0);
  return hint.id || hint.start || hint.end || has_word_of(name, kPeerWords);
}

bool suggests_measure(const std::string& name) {
  const NameHint hint = hint_of_name(name, 0);
  return hint.property || (!hint.id && has_word_of(name, kMeasureWords));
}

bool suggests_row_number(const std::string& name) { return has_word_of(name, kRowNumberWords); }

bool are_akin(const std::string& first, const std::string& second) {
  const std::string a = noun_of_name(first), b = noun_of_name(second);
  return a.substr(0, kSharedLetters) == b.substr(0, kSharedLetters) || is_same_noun(a, b);
}

bool name_different_kinds(const std::string& start, const std::string& end) {
  const auto kind = [](const std::string& name) { return name.substr(0, name.find('.')); };
  for (const std::string& name : {start, end})
    if (has_word_of(name, kPeerWords) || has_word_of(name, kVagueStartWords) || has_word_of(name, kVagueEndWords) ||
        noun_of_name(kind(name)).size() < 2)
      return false;
  return !are_akin(kind(start), kind(end));
}

}  // namespace graft::tools
