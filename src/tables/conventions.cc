#include "tables/conventions.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/names.h"

namespace graft::tools {
namespace {

using ColumnPlaces = std::vector<size_t>;

constexpr std::array<std::string_view, 2> kPairsOfEnds[] = {
    {"from", "to"}, {"source", "target"}, {"src", "dst"}, {"start", "end"}};

template <class Test>
ColumnPlaces properties_where(const ImportSource& source, Test test) {
  ColumnPlaces places;
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (source.columns[i].role == SourceColumn::Role::kProperty && test(source.columns[i].name)) places.push_back(i);
  return places;
}

// If both lists are the same two columns, the first of those is the start.
std::optional<EndColumns> only_pair(const ColumnPlaces& starts, const ColumnPlaces& ends) {
  const bool is_unique = starts == ends ? starts.size() == 2 : starts.size() == 1 && ends.size() == 1;
  return is_unique ? std::optional(EndColumns{{starts.front(), ends.back()}}) : std::nullopt;
}

ColumnPlaces columns_called(const ImportSource& source, const std::string& wanted) {
  ColumnPlaces exact = properties_where(source, [&](const std::string& name) { return name == wanted; });
  if (!exact.empty()) return exact;
  return properties_where(source, [&](const std::string& name) { return absl::EqualsIgnoreCase(name, wanted); });
}

ColumnPlaces columns_of_label(const ImportSource& source, const KnownEnd& end, bool is_alone) {
  if (end.is_own_row && is_alone) return columns_called(source, end.nodes.key.empty() ? end.own_key : end.nodes.key);
  return properties_where(source, [&](const std::string& name) {
    const EndNodes declared = EndNodes::parse(name);
    return (!declared.key.empty() && absl::EqualsIgnoreCase(declared.label, end.nodes.label)) ||
           (end.nodes.key.empty() ? is_label_with_key(name, end.nodes.label)
                                  : agree_exactly(name, end.nodes.label, end.nodes.key));
  });
}

// The word may stand before or after "id", "node" or the label.
ColumnPlaces columns_with_word(const ImportSource& source, std::string_view word, const std::string& label) {
  return properties_where(source, [&](const std::string& column) {
    std::string rest = joined_name(column);
    if (rest.starts_with(word)) rest.erase(0, word.size());
    else if (rest.ends_with(word)) rest.resize(rest.size() - word.size());
    else return false;
    if (rest.ends_with("id")) rest.resize(rest.size() - 2);
    return rest.empty() || rest == "node" || is_same_noun(rest, joined_name(label));
  });
}

std::optional<EndColumns> pair_of_words(const ImportSource& source, const std::array<KnownEnd, 2>& ends) {
  std::optional<EndColumns> found;
  for (const auto& [start, end] : kPairsOfEnds) {
    const auto pair = only_pair(columns_with_word(source, start, ends[0].nodes.label),
                                columns_with_word(source, end, ends[1].nodes.label));
    if (!pair) continue;
    // After two other columns, these two words more often bound a span of time.
    const bool may_be_times = (start == "from" || start == "start") && std::ranges::min(pair->places) >= 2 &&
                              joined_name(source.columns[pair->places[0]].name) == start &&
                              !is_own_id(source.columns[0].name);
    if (may_be_times || (found && start == "start")) continue;
    if (found) return std::nullopt;
    found = pair;
  }
  return found;
}

std::string without_digits(std::string name) {
  std::erase_if(name, [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); });
  return name;
}

bool holds_whole_numbers(const std::vector<std::string>& values) {
  return std::ranges::all_of(values, [](const std::string& text) {
    return canonical_integer(without_blanks(text)) || integer_with_point(without_blanks(text));
  });
}

bool has_word(const std::string& name, const RE2& words) {
  return std::ranges::any_of(words_of_name(name), [&](const std::string& word) { return RE2::FullMatch(word, words); });
}

}  // namespace

std::string conventional_key(const std::vector<std::string>& names, const std::string& label) {
  if (std::ranges::count(names, "id") != 0) return "id";
  auto key = std::ranges::find(names, "id", joined_name);
  if (key == names.end())
    key = std::ranges::find_if(names, [&](const std::string& name) { return is_label_with_key(name, label); });
  return key == names.end() ? "" : *key;
}

void set_id_column(ImportSource* source, const std::string& name) {
  const ColumnPlaces places = columns_called(*source, name);
  if (places.empty()) return;
  source->columns[places.front()].role = SourceColumn::Role::kId;
  source->columns[places.front()].space = source->names.empty() ? "" : source->names.front();
}

std::optional<EndColumns> find_end_columns(const ImportSource& source, const std::array<KnownEnd, 2>& ends) {
  if (const std::vector<std::string>& given = source.end_columns; given.size() == 2)
    if (auto pair = only_pair(columns_called(source, given[0]), columns_called(source, given[1]))) return pair;
  ColumnPlaces all = properties_where(source, [](const std::string&) { return true; });
  if (source.header.front().empty()) std::erase(all, 0);
  if (all.size() < 2) return std::nullopt;
  if (source.has_invented_names()) return EndColumns{{all[0], all[1]}};
  const bool is_one_label = ends[0].nodes.label == ends[1].nodes.label;
  const bool is_table = ends[0].is_own_row || ends[1].is_own_row;
  if (auto pair =
          only_pair(columns_of_label(source, ends[0], !is_one_label), columns_of_label(source, ends[1], !is_one_label)))
    return pair;
  if (auto pair = pair_of_words(source, ends); pair && (is_one_label || !is_table)) return pair;
  if (!is_one_label || is_table) return std::nullopt;
  return EndColumns{{all[0], all[1]}, true};
}

void set_end_columns(ImportSource* source, const EndColumns& ends) {
  source->columns[ends.places[0]].role = SourceColumn::Role::kStart;
  source->columns[ends.places[1]].role = SourceColumn::Role::kEnd;
}

bool is_word_for_end(const std::string& column) {
  return std::ranges::any_of(kPairsOfEnds,
                             [&](const auto& pair) { return std::ranges::count(pair, joined_name(column)) != 0; });
}

Status check_first_columns(const ImportSource& source, const std::function<bool(const std::string&)>& is_node) {
  static const RE2 kAgainstStart("to|target|dst|end|weight"), kAgainstEnd("from|source|src|start|weight");
  static const RE2 kMeasure("weight|rating|stars|score|count|value|cost|distance|km|time|timestamp|date|year|since");
  const size_t first = source.place_of(SourceColumn::Role::kStart), second = source.place_of(SourceColumn::Role::kEnd);
  const std::string &start = source.header[first], &end = source.header[second];
  const std::vector<std::vector<std::string>>& sample = source.sample.columns;
  const bool are_numbers = holds_whole_numbers(sample[first]) && holds_whole_numbers(sample[second]);
  const auto may_be_node = [&](const std::string& text) {
    return is_node(text) || (source.create_nodes && holds_whole_numbers({text}) == are_numbers);
  };
  if (source.doubts_header() && (may_be_node(start) || may_be_node(end)))
    return bad_input(
        "'{0}' and '{1}' in the first row may be nodes: give --no-header. If they are names of columns, give "
        "--ends {0},{1}",
        excerpt(start), excerpt(end));
  if (without_digits(start) == without_digits(end)) return {};  // user1 and user2
  const auto refuse = [&](const std::string& reason) {
    return bad_input("'{}' and '{}' may not be the start and the end{}: name the two columns with --ends START,END",
                     start, end, reason);
  };
  if (is_own_id(start) || is_own_id(end) || has_word(start, kAgainstStart) || has_word(end, kAgainstEnd))
    return refuse("");
  for (size_t i = second + 1; i < source.columns.size(); ++i)
    if (source.columns[i].stored() && !has_word(source.header[i], kMeasure) &&
        2 * std::ranges::count_if(sample[i], may_be_node) > std::ssize(sample[i]))
      return refuse(fmt::format(", since '{}' has ids of nodes too", source.header[i]));
  return {};
}

bool has_two_kinds_of_ends(const ImportSource& source) {
  static const RE2 kRole(
      "from|to|source|target|src|dst|start|end|head|tail|subject|object|origin|left|first|other|next|friend|parent|"
      "child|boss|manager|sender|follower|neighbou?r|winner");
  constexpr size_t kSharedLetters = 3;  // citing and cited
  if (source.text.bipartite || !source.plain || source.has_invented_names()) return source.text.bipartite;
  std::set<std::string> kinds;
  for (const auto role : {SourceColumn::Role::kStart, SourceColumn::Role::kEnd}) {
    const std::string name = EndNodes::parse(source.header[source.place_of(role)]).label;
    std::string kind = without_digits(joined_name(name));
    for (const std::string_view ending : {"id", "node"})
      if (kind.ends_with(ending)) kind.resize(kind.size() - ending.size());
    if (kind.size() < 2 || has_word(name, kRole) || is_word_for_end(kind)) return false;
    kinds.insert(kind.substr(0, kSharedLetters));
  }
  return kinds.size() == 2;
}

}  // namespace graft::tools
