#include "tables/role_guess.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <functional>
#include <span>
#include <tuple>

#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tables/end_key.h"
#include "tables/key_words.h"

namespace graft::tools {
namespace {

using ColumnPair = std::optional<std::pair<size_t, size_t>>;

// If a header has several of these pairs, the last pair counts.
constexpr std::pair<const char*, const char*> kEndColumnNames[] = {
    {"from", "to"},       {"source", "target"},  {"src", "dst"}, {"from_id", "to_id"}, {"source_id", "target_id"},
    {"src_id", "dst_id"}, {"start_id", "end_id"}};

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

bool has_repeated_value(std::vector<std::string> values) {
  std::ranges::sort(values);
  return std::ranges::adjacent_find(values) != values.end();
}

// Whether the names speak against the first two columns as the ends.
bool doubts_first_columns(const ImportSource& source, const std::vector<NameHint>& hints) {
  if (hints[0].own_id || hints[0].property || hints[1].property || hints[1].own_id) return true;
  if ((hints[0].certain && hints[0].end) || (hints[1].certain && hints[1].start)) return true;
  // A join table with a key of its own: friendship_id, person_id, friend_id.
  return std::count_if(hints.begin() + 1, hints.end(), std::mem_fn(&NameHint::id)) >= 2 &&
         !has_repeated_value(source.sample.columns[hints[0].column]);
}

// Returns the columns that are named after `nodes` and not after `others`. Prefers columns whose names also say "id".
std::vector<NameHint> columns_of_nodes(const ImportSource& source, std::vector<NameHint> hints, const EndNodes& nodes,
                                       const EndNodes& others) {
  std::erase_if(hints, [&](const NameHint& hint) {
    const std::string& name = source.columns[hint.column].name;
    return !is_named_after(name, nodes) || (others != nodes && is_named_after(name, others));
  });
  if (std::ranges::any_of(hints, &NameHint::id)) std::erase_if(hints, std::not_fn(&NameHint::id));
  return hints;
}

// The columns after the first two that nothing in the names sets apart from ends.
std::vector<size_t> later_candidates(const ImportSource& source, const RoleGuess& roles,
                                     const std::vector<NameHint>& hints) {
  const auto name = [&](size_t i) -> const std::string& { return source.columns[hints[i].column].name; };
  const auto akin = [&](size_t i) { return are_akin(name(0), name(i)); };
  const bool paired = akin(1) || (name(0).starts_with("a.") && name(1).starts_with("b."));  // Kuzu's names
  std::vector<size_t> later;
  for (size_t i = 2; i < hints.size(); ++i) {
    const bool of_nodes = is_named_after(name(i), roles.nodes[0]) || is_named_after(name(i), roles.nodes[1]);
    const bool measure = suggests_measure(name(i));
    if (of_nodes || (!measure && !hints[i].own_id && (!paired || hints[i].id || akin(i))))
      later.push_back(hints[i].column);
  }
  return later;
}

// In the lists of SNAP, KONECT and NetworkX, weights and times follow the ends, and may equal ids. A table of another
// origin may begin with a key of its own instead, which never repeats.
bool is_weighted_edge_list(const ImportSource& source, size_t first, size_t second) {
  if (source.header_kind != ImportSource::Header::kNone || source.format != TableFormat::kCsv) return false;
  const std::vector<std::string>& starts = source.sample.columns[first];
  return holds_whole_numbers(starts) && holds_whole_numbers(source.sample.columns[second]) &&
         (source.text.blank_runs || source.text.comment_lines != 0 || has_repeated_value(starts));
}

ColumnPair choose_ends(const ImportSource& source, RoleGuess* roles) {
  if (const auto& given = roles->end_columns; given.size() == 2)
    if (const ColumnPair pair = properties_called(source, given[0], given[1])) return pair;
  const std::vector<NameHint> hints = hints_of_properties(source);
  if (hints.size() < 2) return std::nullopt;
  const size_t first = hints[0].column, second = hints[1].column;
  if (hints.size() > 2 && roles->end_columns.empty() && is_weighted_edge_list(source, first, second)) {
    roles->ends = {.by_position = true, .weighted_list = true};
    return std::pair(first, second);
  }
  bool certain = false;
  ColumnPair named = hinted_ends(hints, &certain);
  for (const auto& [start, end] : kEndColumnNames) {
    if (const ColumnPair pair = properties_called(source, start, end)) {
      named = pair;
      certain = true;
    }
  }
  const bool doubted = doubts_first_columns(source, hints);
  EndGuess& guess = roles->ends;
  const auto starts = columns_of_nodes(source, hints, roles->nodes[0], roles->nodes[1]);
  const auto ends = columns_of_nodes(source, hints, roles->nodes[1], roles->nodes[0]);
  const bool alike = roles->nodes[0] == roles->nodes[1];
  if (alike && !named && starts.size() == 2 && starts[0].id) return std::pair(starts[0].column, starts[1].column);
  if (!alike && starts.size() == 1 && ends.size() == 1) {
    if (!named || !certain) return std::pair(starts[0].column, ends[0].column);
    if (named != ColumnPair({starts[0].column, ends[0].column})) guess.rivals = {starts[0].column, ends[0].column};
    return named;
  }
  if (named) {
    // person_id, company_id, from, to: the last two may be years.
    const bool bare = !hint_of_name(source.columns[named->first].name, 0).id;
    if (bare && hints[0].id && hints[1].id && std::min(named->first, named->second) > second)
      guess.rivals = {first, second};
    if (certain || doubted || std::max(named->first, named->second) == second) return named;
    guess.rivals = {named->first, named->second};
  } else if (doubted) {
    for (size_t i = 2; i < hints.size(); ++i) guess.others.push_back(hints[i].column);
  }
  if (!roles->end_columns.empty() && hints.size() > 2) return std::nullopt;  // the names given may be misspelt
  guess.by_position = true;
  guess.later = later_candidates(source, *roles, hints);
  for (const size_t rival : guess.rivals) std::erase(guess.later, rival);  // the rivals' values may settle the guess
  const auto is_only = [](const std::vector<NameHint>& found, size_t column) {
    return found.size() == 1 && found[0].column == column;
  };
  if (!alike && (is_only(starts, second) || is_only(ends, first))) return std::pair(second, first);
  return std::pair(first, second);
}

std::pair<size_t, size_t> places_of_ends(const ImportSource& source) {
  const auto place = [&](SourceColumn::Role role) {
    return static_cast<size_t>(source.column(role) - source.columns.data());
  };
  return {place(SourceColumn::Role::kStart), place(SourceColumn::Role::kEnd)};
}

}  // namespace

void keep_unnamed_column(ImportSource* source) {
  if (!source->header.front().empty() || holds_whole_numbers(source->sample.columns.front())) return;
  const bool is_id = source->nodes() && source->plain && !property_called(*source, "id");
  std::string name = is_id ? "id" : "index";
  while (property_called(*source, name)) name += '_';
  source->columns.front() = {.name = name};
}

SourceColumn* guess_id_column(ImportSource* source, RoleGuess* roles) {
  for (const char* name : {"~id", "id"})
    if (const auto id = property_called(*source, name)) return &source->columns[*id];
  if (const auto id = property_called(*source, roles->wanted_id);
      id && source->sample.columns[*id].size() == source->sample.rows)
    return &source->columns[*id];
  const std::vector<NameHint> hints = hints_of_properties(*source);
  if (!roles->needs_ids || hints.empty()) return nullptr;
  SourceColumn* const first = &source->columns[hints[0].column];
  // Numbers in another first column, such as a rank, could pass for the ids that relationships have.
  const EndNodes own{source->names.empty() ? "" : source->names.front(), ""};
  const auto is_own_id = [&](const NameHint& hint) {
    const std::string& name = source->columns[hint.column].name;
    const std::string last = name.substr(name.rfind('.') + 1);  // a.id
    if (suggests_row_number(last)) return false;
    if (noun_of_name(last).empty()) return hint.id || absl::EqualsIgnoreCase(last, "nodeid");
    return is_named_after(last, own) && (hint.id || absl::EndsWithIgnoreCase(last, "id"));
  };
  if (is_own_id(hints[0]) || !holds_whole_numbers(source->sample.columns[hints[0].column])) return first;
  if (const auto id = std::ranges::find_if(hints, is_own_id); id != hints.end()) return &source->columns[id->column];
  const bool says_id =
      hints[0].id || hints[0].own_id || is_named_after(first->name, own) || !id_among({first->name}, own.label).empty();
  if (says_id && !suggests_row_number(first->name)) return first;
  for (const NameHint& hint : std::span(hints).subspan(1)) {
    const std::vector<std::string>& values = source->sample.columns[hint.column];
    const bool unique = values.size() == source->sample.rows && !has_repeated_value(values);
    if (hint.id && unique && holds_whole_numbers(values) && roles->rival_id.empty())
      roles->rival_id = source->columns[hint.column].name;
  }
  return first;
}

void guess_end_columns(ImportSource* source, RoleGuess* roles) {
  roles->ends = {};
  const ColumnPair ends = choose_ends(*source, roles);
  if (!ends) return;
  for (const size_t end : {ends->first, ends->second})
    if (!roles->ends.by_position && absl::EqualsIgnoreCase(source->columns[end].name, "id"))
      source->mapping.optional_ends = true;
  roles->ends.names = {source->columns[ends->first].name, source->columns[ends->second].name};
  source->columns[ends->first].role = SourceColumn::Role::kStart;
  source->columns[ends->second].role = SourceColumn::Role::kEnd;
}

Result<bool> review_end_columns(const ImportSource& source, RoleGuess* roles, const IdSpace& starts,
                                const IdSpace& ends) {
  const size_t start = places_of_ends(source).first, end = places_of_ends(source).second;
  const std::vector<std::string>& header = source.header;
  const std::vector<std::string>&start_values = source.sample.columns[start], &end_values = source.sample.columns[end];
  const bool whole_starts = holds_whole_numbers(start_values), whole_ends = holds_whole_numbers(end_values);
  const auto could_become_id = [&](const std::string& value) {
    if (!source.create_nodes) return false;
    if (canonical_integer(without_blanks(value))) return whole_starts || whole_ends;
    const FieldShape shape = shape_of(value);
    return (shape == FieldShape::kText || shape == FieldShape::kCode) && !(whole_starts && whole_ends);
  };
  const auto recurs = [&](const std::string& name) {
    return source.create_nodes && std::ranges::count(start_values, name) + std::ranges::count(end_values, name) != 0;
  };
  const auto count_ids = [&](size_t column, const IdSpace& space) {
    const auto found = [&](const std::string& value) { return space.has_end(value) || could_become_id(value); };
    return static_cast<size_t>(std::ranges::count_if(source.sample.columns[column], found));
  };
  const auto holds_ids = [&](size_t column, const IdSpace& space) {
    return 2 * count_ids(column, space) > source.sample.rows;
  };
  const auto fits_as_well = [&](size_t column, size_t chosen, const IdSpace& space) {
    return holds_ids(column, space) && count_ids(column, space) >= count_ids(chosen, space);
  };
  const auto ambiguous = [&](size_t other) {
    return bad_input(
        "'{}' and '{}' may not be the start and the end, since '{}' has ids of nodes too: name the two "
        "columns with --ends START,END",
        header[start], header[end], header[other]);
  };
  const EndGuess& guess = roles->ends;
  const bool names_are_ids =
      (starts.has_end(header[start]) && ends.has_end(header[end])) || recurs(header[start]) || recurs(header[end]);
  if (guess.by_position && source.doubts_header() && names_are_ids)
    return bad_input(
        "'{}' and '{}' in the first row are ids of nodes: add a header, or give --no-header. If the header "
        "is right, give --trust-header",
        header[start], header[end]);
  for (const size_t other : guess.others)
    if (holds_ids(other, starts) || holds_ids(other, ends)) return ambiguous(other);
  for (const size_t other : guess.later)
    if (fits_as_well(other, start, starts) || fits_as_well(other, end, ends)) return ambiguous(other);
  if (guess.rivals.empty() || !holds_ids(guess.rivals[0], starts) || !holds_ids(guess.rivals[1], ends)) return false;
  if (holds_ids(start, starts) && holds_ids(end, ends)) return ambiguous(guess.rivals[0]);
  roles->end_columns = {source.columns[guess.rivals[0]].name, source.columns[guess.rivals[1]].name};
  return true;
}

std::string doubt_header_of_edges(const ImportSource& source, const EndGuess& guess) {
  if (guess.weighted_list && source.text.comment_lines == 0)
    return "its first two columns are read as the ends. If others are meant, give --ends, as in --ends "
           "column2,column3.";
  if (!source.create_nodes || !guess.by_position || !source.doubts_header()) return "";
  const auto [start, end] = places_of_ends(source);
  for (const size_t column : {start, end})
    if (holds_whole_numbers(source.sample.columns[column]) || hint_of_name(source.header[column], column).id) return "";
  return fmt::format("'{}' and '{}' are read as the names of columns. If they are the first edge, give --no-header.",
                     excerpt(source.header[start]), excerpt(source.header[end]));
}

bool has_two_kinds_of_ends(const ImportSource& source) {
  if (source.text.bipartite) return true;
  if (!source.plain) return false;
  const auto [start, end] = places_of_ends(source);
  return name_different_kinds(source.header[start], source.header[end]);
}

Result<std::string> review_shared_ids(const ImportSource& source) {
  constexpr const char* kRemedy = "Name the label of each end: --relationships TYPE:START_LABEL:END_LABEL=FILE";
  if (source.text.bipartite)
    return bad_input("its comment says that the graph is bipartite, so its ends need two different labels. {}",
                     kRemedy);
  if (!source.start.empty() || source.trust_header || !has_two_kinds_of_ends(source)) return std::string();
  const auto [start, end] = places_of_ends(source);
  const std::string doubt =
      fmt::format("'{}' and '{}' may be two kinds of nodes, but equal ids are taken for one node. {}",
                  source.header[start], source.header[end], kRemedy);
  const bool numbers =
      holds_whole_numbers(source.sample.columns[start]) && holds_whole_numbers(source.sample.columns[end]);
  if (numbers && source.create_nodes) return bad_input("{}. If they are one kind, give --trust-header", doubt);
  return numbers || source.create_nodes ? doubt + '.' : "";
}

}  // namespace graft::tools
