#include "tools/import/role_guess.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <functional>
#include <span>
#include <tuple>

#include "tools/formats/bad_input.h"

namespace graft::tools {
namespace {

using WordList = std::span<const std::string_view>;
using ColumnPair = std::optional<std::pair<size_t, size_t>>;

// The last pair that a header has counts.
constexpr std::pair<const char*, const char*> kEndColumnNames[] = {
    {"from", "to"},       {"source", "target"},  {"src", "dst"}, {"from_id", "to_id"}, {"source_id", "target_id"},
    {"src_id", "dst_id"}, {"start_id", "end_id"}};
constexpr std::string_view kIdWords[] = {"id", "key", "uuid", "node", "vertex", "index", "idx", "v"};
constexpr std::string_view kStartWords[] = {"from", "source", "src"};
constexpr std::string_view kEndWords[] = {"to", "target", "dst", "tgt", "dest", "destination"};
// These may as well be a span of time, or other properties.
constexpr std::string_view kVagueStartWords[] = {"start", "origin", "head", "subject", "out"};
constexpr std::string_view kVagueEndWords[] = {"end", "tail", "object", "in"};
constexpr std::string_view kRowWords[] = {"id",    "key",          "uuid", "index", "idx",     "row",
                                          "rowid", "eid",          "pk",   "no",    "nr",      "edge",
                                          "rel",   "relationship", "link", "0",     "unnamed", "edgeid"};
constexpr std::string_view kPropertyWords[] = {"weight", "type",   "label", "relation", "predicate", "since",
                                               "date",   "time",   "year",  "at",       "timestamp", "count",
                                               "score",  "rating", "value", "amount",   "cost",      "distance"};

bool is_listed(std::string_view word, WordList words) { return std::ranges::find(words, word) != words.end(); }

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

// What a column's name says about it.
struct NameHint {
  size_t column = 0;
  bool start = false, end = false;
  bool certain = false;   // it says start or end, and nothing else
  bool id = false;        // of anything
  bool own_id = false;    // of the row
  bool property = false;  // a usual one
};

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

std::vector<NameHint> hints_of_properties(const ImportSource& source) {
  std::vector<NameHint> hints;
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (source.columns[i].role == SourceColumn::Role::kProperty)
      hints.push_back(hint_of_name(source.columns[i].name, i));
  return hints;
}

std::optional<size_t> property_called(const ImportSource& source, const std::string& name) {
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (const SourceColumn& column = source.columns[i];
        column.role == SourceColumn::Role::kProperty && absl::EqualsIgnoreCase(column.name, name))
      return i;
  return std::nullopt;
}

ColumnPair properties_called(const ImportSource& source, const std::string& start, const std::string& end) {
  const auto first = property_called(source, start), second = property_called(source, end);
  return first && second ? ColumnPair({*first, *second}) : std::nullopt;
}

// The best names for the start and for the end.
ColumnPair hinted_ends(const std::vector<NameHint>& hints, bool* certain) {
  const auto best = [&](bool NameHint::* side) {
    return *std::ranges::max_element(hints, {},
                                     [&](const NameHint& h) { return std::tuple(h.*side, h.certain, h.id); });
  };
  const NameHint start = best(&NameHint::start), end = best(&NameHint::end);
  *certain = start.certain && end.certain;
  return start.start && end.end ? ColumnPair({start.column, end.column}) : std::nullopt;
}

bool holds_whole_numbers(const std::vector<std::string>& values) {
  return std::ranges::all_of(values,
                             [](const std::string& v) { return canonical_integer(without_blanks(v)).has_value(); });
}

// Whether the names speak against the first two columns as the ends.
bool doubts_first_columns(const ImportSource& source, const std::vector<NameHint>& hints) {
  if (hints[0].own_id || hints[0].property || hints[1].property || hints[1].own_id) return true;
  if ((hints[0].certain && hints[0].end) || (hints[1].certain && hints[1].start)) return true;
  // A join table with a key of its own: friendship_id, person_id, friend_id.
  std::vector<std::string> keys = source.sample.columns[hints[0].column];
  std::ranges::sort(keys);
  return std::count_if(hints.begin() + 1, hints.end(), std::mem_fn(&NameHint::id)) >= 2 &&
         std::ranges::adjacent_find(keys) == keys.end();
}

ColumnPair choose_ends(ImportSource* source) {
  if (const auto& given = source->end_columns; given.size() == 2)
    if (const ColumnPair pair = properties_called(*source, given[0], given[1])) return pair;
  const std::vector<NameHint> hints = hints_of_properties(*source);
  if (hints.size() < 2) return std::nullopt;
  const size_t first = hints[0].column, second = hints[1].column;
  bool certain = false;
  ColumnPair named = hinted_ends(hints, &certain);
  for (const auto& [start, end] : kEndColumnNames) {
    if (const ColumnPair pair = properties_called(*source, start, end)) {
      named = pair;
      certain = true;
    }
  }
  const bool doubted = doubts_first_columns(*source, hints);
  EndGuess& guess = source->guess;
  if (named) {
    // person_id, company_id, from, to: the last two may be years.
    const bool bare = !hint_of_name(source->columns[named->first].name, 0).id;
    if (bare && hints[0].id && hints[1].id && std::min(named->first, named->second) > second)
      guess.rivals = {first, second};
    if (certain || doubted || std::max(named->first, named->second) == second) return named;
    guess.rivals = {named->first, named->second};
  } else if (doubted) {
    for (size_t i = 2; i < hints.size(); ++i) guess.others.push_back(hints[i].column);
  }
  if (!source->end_columns.empty() && hints.size() > 2) return std::nullopt;  // the names given may be misspelt
  guess.by_position = true;
  return std::pair(first, second);
}

}  // namespace

void keep_unnamed_column(ImportSource* source) {
  if (!source->header.front().empty() || holds_whole_numbers(source->sample.columns.front())) return;
  const bool is_id = source->nodes() && source->plain && !property_called(*source, "id");
  std::string name = is_id ? "id" : "index";
  while (property_called(*source, name)) name += '_';
  source->columns.front() = {.name = name};
}

SourceColumn* guess_id_column(ImportSource* source, bool needs_ids) {
  if (const auto id = property_called(*source, "id")) return &source->columns[*id];
  const std::vector<NameHint> hints = hints_of_properties(*source);
  if (!needs_ids || hints.empty()) return nullptr;
  // Numbers in another first column, such as a rank, could pass for the ids that relationships have.
  if (!hints[0].id && holds_whole_numbers(source->sample.columns[hints[0].column])) {
    const std::string label = source->names.empty() ? "node" : source->names.front();
    for (const std::string& name : {label + "_id", label + "id", label + " id", std::string("_id"), std::string("~id"),
                                    std::string("node_id"), std::string("nodeid"), std::string("_key")})
      if (const auto id = property_called(*source, name)) return &source->columns[*id];
  }
  return &source->columns[hints[0].column];
}

void guess_end_columns(ImportSource* source) {
  source->guess = {};
  const ColumnPair ends = choose_ends(source);
  if (!ends) return;
  source->columns[ends->first].role = SourceColumn::Role::kStart;
  source->columns[ends->second].role = SourceColumn::Role::kEnd;
}

Result<bool> review_end_columns(ImportSource* source, const IdSpace& starts, const IdSpace& ends) {
  const auto place = [&](SourceColumn::Role role) {
    return static_cast<size_t>(source->column(role) - source->columns.data());
  };
  const size_t start = place(SourceColumn::Role::kStart), end = place(SourceColumn::Role::kEnd);
  const std::vector<std::string>& header = source->header;
  const auto is_id = [](const std::string& text, const IdSpace& space) {
    return space.find_end(id_key(graph::Value::string(text))) != graph::kNoId;
  };
  const auto holds_ids = [&](size_t column, const IdSpace& space) {
    const std::vector<std::string>& values = source->sample.columns[column];
    const auto found = std::ranges::count_if(values, [&](const std::string& value) { return is_id(value, space); });
    return 2 * static_cast<size_t>(found) > source->sample.rows;
  };
  const auto ambiguous = [&](size_t other) {
    return bad_input(
        "'{}' and '{}' may not be the start and the end, since '{}' has ids of nodes too: name the two "
        "columns with --ends START,END",
        header[start], header[end], header[other]);
  };
  const EndGuess& guess = source->guess;
  if (guess.by_position && source->doubts_header() && is_id(header[start], starts) && is_id(header[end], ends))
    return bad_input(
        "'{}' and '{}' in the first row are ids of nodes: add a header, or give --no-header. If the header "
        "is right, give --trust-header",
        header[start], header[end]);
  for (const size_t other : guess.others)
    if (holds_ids(other, starts) || holds_ids(other, ends)) return ambiguous(other);
  if (guess.rivals.empty() || !holds_ids(guess.rivals[0], starts) || !holds_ids(guess.rivals[1], ends)) return false;
  if (holds_ids(start, starts) && holds_ids(end, ends)) return ambiguous(guess.rivals[0]);
  source->end_columns = {source->columns[guess.rivals[0]].name, source->columns[guess.rivals[1]].name};
  return true;
}

}  // namespace graft::tools
