#include "tools/import/end_resolver.h"

#include <absl/strings/str_join.h>

#include "tables/bad_input.h"
#include "tables/end_key.h"
#include "tables/header_field.h"
#include "tables/key_words.h"

namespace graft::tools {
namespace {

constexpr std::array kLabelPlaceholders{"START_LABEL", "END_LABEL"};

}  // namespace

EndResolver::End EndResolver::end_at(size_t side) const {
  const SourceColumn& column = *source_.column(side == 0 ? SourceColumn::Role::kStart : SourceColumn::Role::kEnd);
  const auto place = static_cast<size_t>(&column - source_.columns.data());
  const IndexName& key = source_.mapping.references[side].key;
  const bool by_id = key.kind == IndexName::Kind::kId;
  End end{.side = side,
          .column = source_.plain ? roles_.ends.names[side] : split_header_field(source_.header[place]).name,
          .label = by_id ? known_.label_of_space(key.owner) : key.owner,
          .sample = place < source_.sample.columns.size() ? &source_.sample.columns[place] : nullptr,
          .has_given_label = !column.space.empty()};
  // Neo4j's headers say that an end refers to the ids of a space.
  const bool is_settled = by_id && !source_.plain;
  const bool are_nodes_known = !end.label.empty() || (by_id && known_.is_only_space(key.owner));
  end.is_open = column.name.empty() && end.sample != nullptr && !is_settled && are_nodes_known;
  return end;
}

bool EndResolver::finds_nodes(const End& end) const {
  return std::ranges::any_of(*end.sample, [&](const std::string& text) { return index_of(end).ids.has_end(text); });
}

// Whether the end's label has nodes, but none with the key.
bool EndResolver::lacks_key(const End& end) const {
  const KeyLinker::Index& index = index_of(end);
  return source_.mapping.references[end.side].key.kind == IndexName::Kind::kProperty && index.ids.empty() &&
         known_.has_nodes(end.label) && !known_.files_have(end.label, index.nodes.key);
}

std::string EndResolver::option_with(const std::array<std::string, 2>& ends) const {
  return fmt::format("--relationships {}:{}:{}={}", source_.names.empty() ? "TYPE" : source_.names.front(),
                     ends[0].empty() ? kLabelPlaceholders[0] : ends[0],
                     ends[1].empty() ? kLabelPlaceholders[1] : ends[1],
                     abbreviated(absl::StrJoin(source_.paths, ","), 200));
}

// The key also goes to the other end, if that looks among the same nodes in vain.
std::string EndResolver::option_with_key(const End& end, const std::string& key) const {
  const End other = end_at(1 - end.side);
  std::array ends{source_.start, source_.end};
  ends[end.side] = fmt::format("{}.{}", end.label.empty() ? "LABEL" : end.label, key);
  if (other.is_open && &index_of(other) == &index_of(end) && !finds_nodes(other)) ends[other.side] = ends[end.side];
  else if (ends[other.side].empty()) ends[other.side] = other.label;
  return option_with(ends);
}

Result<bool> EndResolver::is_unique(const std::string& label, const std::string& key) {
  KeyValues values;
  GRAFT_TRY(known_.scan(label, key, [&](const graph::Value& value, graph::NodeId node) {
    values.add(id_key(value), node);
    return values.repeated.is_null();
  }));
  return values.repeated.is_null();
}

// If the stored nodes of the end's label have all of the file's columns with values, returns the column with each row's
// own node.
Result<std::string> EndResolver::key_of_stored_table(const End& end) {
  if (roles_.supplies_nodes || source_.has_invented_names() || (!end.is_open && lacks_key(end))) return std::string();
  const std::vector<std::string>& header = source_.header;
  for (size_t i = 0; i < header.size(); ++i) {
    if (source_.columns[i].role == SourceColumn::Role::kIgnore || source_.sample.columns[i].empty()) continue;
    GRAFT_TRY_ASSIGN(const bool is_stored, known_.database_has(end.label, header[i]));
    if (!is_stored) return std::string();
  }
  const std::string key = lacks_key(end) ? header.front() : index_of(end).nodes.key;
  const auto place = static_cast<size_t>(std::ranges::find(header, key) - header.begin());
  // Between nodes of one label, the order of the columns gives the direction.
  if (place == header.size() || source_.sample.columns[place].size() != source_.sample.rows ||
      (place != 0 && end.label == end_at(1 - end.side).label))
    return std::string();
  if (!lacks_key(end)) return key;
  GRAFT_TRY_ASSIGN(const bool is_key, is_unique(end.label, key));
  return is_key ? key : std::string();
}

// Returns the one key besides the id to which the header points, as customer_code does, or the empty string.
Result<std::string> EndResolver::key_suggested_by_header(const End& end) {
  if (!end.is_open || !roles_.own_keys[end.side].empty() || source_.has_invented_names()) return std::string();
  const bool has_id = !lacks_key(end);
  std::set<std::string> keys;
  for (size_t i = 0; i < source_.header.size(); ++i) {
    const std::string& column = source_.header[i];
    if (source_.columns[i].role == SourceColumn::Role::kIgnore || column == roles_.own_keys[1 - end.side]) continue;
    if (has_id && is_named_after(column, roles_.nodes[end.side])) return std::string();
    if (has_id && !mentions_label(column, end.label)) continue;
    GRAFT_TRY_ASSIGN(const std::string key, known_.key_named_by(column, end.label));
    if (key.empty() || key == index_of(end).nodes.key) continue;
    GRAFT_TRY_ASSIGN(const auto holders, known_.keys_holding(end.label, source_.sample.columns[i]));
    if (std::ranges::count(holders, key) != 0) keys.insert(key);
  }
  if (keys.size() != 1) return std::string();
  GRAFT_TRY_ASSIGN(const bool is_key, is_unique(end.label, *keys.begin()));
  return is_key ? *keys.begin() : std::string();
}

Result<std::array<IndexName, 2>> EndResolver::add_evidence() {
  const std::array ends{end_at(0), end_at(1)};
  std::array<std::string, 2> own;
  for (const End& end : ends) {
    GRAFT_TRY_ASSIGN(own[end.side], key_of_stored_table(end));
  }
  // One table has the nodes of one label.
  if (ends[0].label == ends[1].label ? !own[0].empty() : own[0].empty() != own[1].empty()) {
    roles_.own_keys = own;
    source_.mapping.optional_ends = true;
  }
  std::array indexes{source_.mapping.references[0].key, source_.mapping.references[1].key};
  for (const End& end : ends) {
    GRAFT_TRY_ASSIGN(std::string key, key_suggested_by_header(end));
    if (key.empty() && end.is_open && lacks_key(end)) key = roles_.own_keys[end.side];
    if (key.empty()) continue;
    roles_.nodes[end.side].key = key;
    GRAFT_TRY_ASSIGN(indexes[end.side], known_.index(end.label, key));
  }
  return indexes;
}

// Returns another label than the files' one, if the end's column is named after that label or after its key.
Result<std::string> EndResolver::other_label_of(const End& end) {
  const std::set<std::string>& own = linker_.labels_of_files();
  if (end.has_given_label || source_.has_invented_names() || end.column == index_of(end).nodes.key)
    return std::string();
  if (std::string label = other_label_named_by(end.column, roles_.all_labels, own); !label.empty()) return label;
  if (std::ranges::any_of(own, [&](const std::string& label) { return mentions_label(end.column, label); }))
    return std::string();
  for (const std::string& label : known_.stored_labels()) {
    if (own.contains(label)) continue;
    GRAFT_TRY_ASSIGN(const bool has_column, known_.database_has(label, end.column));
    if (!has_column) continue;
    GRAFT_TRY_ASSIGN(const std::string id, known_.id_of(label));
    if (id == end.column) return label;
    if (!id.empty()) continue;
    GRAFT_TRY_ASSIGN(const auto holders, known_.keys_holding(label, *end.sample));
    if (std::ranges::count(holders, end.column) != 0) return label;
  }
  return std::string();
}

Status EndResolver::check_labels() {
  const std::array ends{end_at(0), end_at(1)};
  const std::array assumed{ends[0].label, ends[1].label};
  std::array named = assumed;
  const End* doubted = nullptr;
  for (const End& end : ends) {
    GRAFT_TRY_ASSIGN(const std::string label, other_label_of(end));
    if (label.empty()) continue;
    named[end.side] = label;
    doubted = &end;
  }
  if (doubted == nullptr) return {};
  return bad_input(
      "'{}' seems to refer to the label {}, so the ends need their labels: give {}. If that is wrong, give {}",
      doubted->column, named[doubted->side], option_with(named), option_with(assumed));
}

Status EndResolver::use_key(const End& end, const std::string& key) {
  if (key == index_of(end).nodes.key) return {};
  GRAFT_TRY_ASSIGN(source_.mapping.references[end.side].key, known_.index(end.label, key));
  return {};
}

Status EndResolver::add_candidate(const End& end, const std::string& key, bool is_named, KeyChoice* choice) {
  if (key.empty() || choice->has(key)) return {};
  choice->add_property(key, is_named);
  return known_.scan(end.label, key, [&](const graph::Value& value, graph::NodeId node) {
    choice->see_node(id_key(value), node);
    return true;
  });
}

Status EndResolver::count_ends(const End& end, KeyChoice* choice) {
  // Only a file with the nodes' id at its other end can be a copy of the nodes' own foreign key.
  const End other = end_at(1 - end.side);
  const KeyLinker::Index& others = index_of(other);
  const bool has_own_ids = other.column == others.nodes.key || is_named_after(other.column, others.nodes);
  const auto see_ends = [&](const ImportBatch& batch) {
    for (const ImportBatch::Row& row : batch.rows)
      choice->see_end(batch.row_keys[row.first_key + end.side],
                      has_own_ids ? others.ids.find_end(batch.row_keys[row.first_key + other.side]) : graph::kNoId);
    return Status();
  };
  for (const std::string& path : source_.paths) {
    const RowParser parser(source_, path);
    const auto parse = [&](std::unique_ptr<TableBlock> block) { return parser.parse(std::move(block)); };
    GRAFT_TRY(reader_.read(source_, path, "ends of " + path, parse, see_ends));
  }
  return {};
}

// Returns the property that the end's column names, or the empty string.
Result<std::string> EndResolver::key_named_by(const End& end) {
  if (!end.is_open || source_.has_invented_names()) return std::string();
  // In the nodes' own table, the property with the column's name is that column itself.
  const std::string& own = roles_.own_keys[end.side];
  return known_.key_named_by(end.column, end.label, own.empty() || own == end.column ? "" : end.column);
}

// The candidates are the id and the proposed properties. Without a certain id, so are all properties that hold the
// ends.
Result<std::vector<std::string>> EndResolver::best_keys(const End& end, const std::vector<std::string>& proposed) {
  const std::string id = index_of(end).nodes.key, &own = roles_.own_keys[end.side];
  if (!own.empty() && end.column == own) return std::vector{own};
  // Several proposals are the other end's tie, which speaks for none of them.
  const auto is_named = [&](const std::string& key) { return proposed == std::vector{key}; };
  KeyChoice choice(end.column);
  if (!lacks_key(end)) choice.add_id(id, index_of(end).ids);
  if (lacks_key(end) || known_.is_id_guessed(end.label)) {
    GRAFT_TRY_ASSIGN(const auto holders, known_.keys_holding(end.label, *end.sample));
    for (const std::string& key : holders)
      if (own.empty() || key != end.column) GRAFT_TRY(add_candidate(end, key, is_named(key), &choice));
  }
  for (const std::string& key : proposed) GRAFT_TRY(add_candidate(end, key, is_named(key), &choice));
  if (const std::string first = known_.displaced_first_column(end.label); own.empty() || first != end.column)
    GRAFT_TRY(add_candidate(end, first, false, &choice));
  if (choice.needs_ends()) GRAFT_TRY(count_ends(end, &choice));
  std::vector<std::string> keys = choice.best_keys(source_.create_nodes);
  // A measure may hold the ends by chance, so check_key() asks before it becomes the key.
  if (keys.size() == 1 && lacks_key(end) && std::ranges::count(proposed, keys[0]) == 0 && suggests_measure(keys[0]))
    keys.clear();
  if (keys.empty()) keys = {id};
  if (keys == std::vector{id} && end.column != id && std::ranges::count(proposed, end.column) != 0 && finds_nodes(end))
    warnings_.push_back(fmt::format("'{}' is taken to refer to {}, and not to {}. If that is wrong, give {}.",
                                    end.column, key_title({end.label, id}), key_title({end.label, end.column}),
                                    option_with_key(end, end.column)));
  return keys;
}

// Each option names the keys of both ends, so that it settles all that is open.
Error EndResolver::describe_tie(const std::array<std::vector<std::string>, 2>& keys) const {
  std::vector<std::string> doubts, options;
  std::array<std::vector<std::string>, 2> texts;
  for (const End& end : {end_at(0), end_at(1)}) {
    for (const std::string& key : keys[end.side])
      texts[end.side].push_back(key_title({end.label.empty() ? "LABEL" : end.label, key}));
    if (texts[end.side].size() > 1)
      doubts.push_back(fmt::format("'{}' may refer to {}", end.column, absl::StrJoin(texts[end.side], " or to ")));
    const std::string& given = end.side == 0 ? source_.start : source_.end;
    if (texts[end.side].empty()) texts[end.side] = {given.empty() ? end.label : given};
  }
  for (const std::string& start : texts[0])
    for (const std::string& end : texts[1]) options.push_back(option_with({start, end}));
  const bool lacks_label = end_at(0).label.empty() || end_at(1).label.empty();
  return bad_input("{}: give {}{}", absl::StrJoin(doubts, ", and "), absl::StrJoin(options, " or "),
                   lacks_label ? ". The nodes need a label for that, as in --nodes LABEL=FILE" : "");
}

Status EndResolver::choose_keys() {
  std::array ends{end_at(0), end_at(1)};
  std::array<std::string, 2> named;
  for (const End& end : ends) {
    GRAFT_TRY_ASSIGN(named[end.side], key_named_by(end));
  }
  if (named[0].empty() && !named[1].empty()) std::swap(ends[0], ends[1]);
  std::array<std::vector<std::string>, 2> keys;
  for (const End& end : ends) {
    if (!end.is_open) continue;
    std::vector<std::string> proposed{named[end.side]};
    // In `isbn,similar_to`, the second end may use the key of the first.
    const bool names_id = !lacks_key(end) && is_named_after(end.column, index_of(end).nodes);
    if (named[end.side].empty() && !names_id && ends[0].label == ends[1].label) proposed = keys[1 - end.side];
    GRAFT_TRY_ASSIGN(keys[end.side], best_keys(end, proposed));
    if (keys[end.side].size() == 1) GRAFT_TRY(use_key(end, keys[end.side].front()));
  }
  return keys[0].size() > 1 || keys[1].size() > 1 ? describe_tie(keys) : Status();
}

// If nodes exist but no end finds one, the key is probably wrong, and --create-nodes would give each node a twin.
Status EndResolver::check_key(const End& end) {
  if (end.sample == nullptr || end.sample->empty() || finds_nodes(end)) return {};
  const End other = end_at(1 - end.side);
  const bool is_own_table = !roles_.own_keys[end.side].empty(), lacks = lacks_key(end);
  if (&index_of(other) == &index_of(end) && !is_own_table && finds_nodes(other)) return {};
  if (index_of(end).ids.empty() && !lacks) return {};
  const std::string key = index_of(end).nodes.key, title = key_title({end.label, key});
  std::vector<std::string> holders;
  if (end.is_open || lacks) {
    GRAFT_TRY_ASSIGN(holders, known_.keys_holding(end.label, *end.sample));
    if (is_own_table) std::erase(holders, end.column);
  }
  if (holders.empty() && !lacks) {
    source_.mapping.advice =
        fmt::format("No {} in the first rows is a value of {}, so check the label and the key, as in {}.",
                    end.side == 0 ? "start" : "end", title, option_with_key(end, "PROPERTY"));
    return {};
  }
  if (holders.empty() && source_.create_nodes) {
    if (!end.is_open) return {};
    return bad_input("no {} has the property '{}'. If the ends are new nodes with that key, give {}", end.label, key,
                     option_with_key(end, key));
  }
  if (holders.empty()) holders.emplace_back("PROPERTY");
  std::vector<std::string> options;
  options.reserve(holders.size());
  for (const std::string& holder : holders) options.push_back(option_with_key(end, holder));
  if (lacks)
    return bad_input("no {} has the property '{}'. To name the key, give {}", end.label, key,
                     absl::StrJoin(options, " or "));
  return bad_input(
      "the first values of '{}' are not those of {}, but those of {}: give {}. If they are new nodes, write {} and "
      "give --create-nodes",
      end.column, title, key_title({end.label, holders.front()}), absl::StrJoin(options, " or "),
      option_with_key(end, key));
}

Result<std::vector<std::string>> EndResolver::decide() {
  if (source_.header_kind <= ImportSource::Header::kNone && !source_.create_nodes)
    source_.mapping.advice = "To make a node for each unknown end, give --create-nodes.";
  if (source_.plain) GRAFT_TRY(check_labels());
  GRAFT_TRY(choose_keys());
  for (const size_t side : {0U, 1U}) GRAFT_TRY(check_key(end_at(side)));
  for (const End& end : {end_at(0), end_at(1)})
    source_.mapping.references[end.side].parent_title = key_title({end.label, index_of(end).nodes.key});
  return std::move(warnings_);
}

}  // namespace graft::tools
