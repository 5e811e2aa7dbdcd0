#include "tools/import/end_proposals.h"

#include "tables/header_field.h"
#include "tables/names.h"
#include "tools/formats/shell_word.h"
#include "tools/import/key_scan.h"

namespace graft::tools {
namespace {

constexpr size_t kMostProposedEnds = 20;  // for each end

// The values of each of the label's properties.
Result<std::map<std::string, KeyValues>> read_keys(env::FileSystem& files, KnownNodes& known, const EndNodes& nodes) {
  GRAFT_TRY_ASSIGN(const auto names,
                   known.keys(nodes.label, [&](const auto& key) { return nodes.key.empty() || key == nodes.key; }));
  std::map<std::string, KeyValues> keys;
  for (const std::string& name : names) {
    KeyValues& values = keys[name];
    GRAFT_TRY(known.scan_database({nodes.label, name}, [&](const graph::Value& value, graph::NodeId node) {
      values.add(value.type() == graph::ValueType::kMap ? graph::Value() : id_key(value), node);
    }));
  }
  graph::NodeId row = 0;
  for (const ImportSource* source : known.files_of(nodes.label)) {
    std::vector<size_t> places;
    for (size_t i = 0; i < source->columns.size(); ++i)
      if (source->columns[i].stored() && keys.contains(source->columns[i].name)) places.push_back(i);
    GRAFT_TRY(scan_columns(files, *source, places, [&](const graph::List& fields) {
      for (size_t i = 0; i < places.size(); ++i) {
        KeyValues& values = keys[source->columns[places[i]].name];
        // A file may hold the stored nodes again.
        if (known.is_stored(nodes.label) && !fields[i].is_null() && fields[i].type() != graph::ValueType::kList &&
            values.rows.find(fields[i]) != graph::kNoId)
          continue;
        values.add(fields[i], row);
      }
      ++row;
    }));
  }
  std::erase_if(keys, [](const auto& entry) { return entry.second.facts.repeats; });
  return keys;
}

Result<std::vector<EndProposal>> propose_end(env::FileSystem& files, KnownNodes& known, const ImportSource& source,
                                             const KnownEnd& end, SourceColumn::Role role, bool is_alone) {
  GRAFT_TRY_ASSIGN(const auto keys, read_keys(files, known, end.nodes));
  const bool is_chosen = source.column(role) != nullptr, is_own = end.is_own_row && is_alone && !is_chosen;
  const bool is_created = source.create_nodes && !known.has_nodes(end.nodes.label);
  std::vector<EndProposal> found;
  std::vector<size_t> places;
  for (size_t i = 0; i < source.columns.size(); ++i) {
    if (is_chosen ? source.columns[i].role != role : !source.columns[i].stored()) continue;
    const std::string& name = is_chosen ? source.header[i] : source.columns[i].name;
    if (is_created) found.push_back({i, {end.nodes.label, end.nodes.key.empty() ? "id" : end.nodes.key}});
    for (const auto& [key, values] : keys)
      if (!is_own || (name == key && !values.facts.has_null && found.empty()))
        found.push_back({i, {end.nodes.label, key}});
    for (size_t j = places.size(); j < found.size(); ++j) {
      const EndNodes& nodes = found[j].nodes;
      found[j].is_exact = is_own || (is_chosen && (!end.nodes.key.empty() || (end.is_own_row && name == nodes.key))) ||
                          agree_exactly(name, nodes.label, nodes.key) ||
                          is_same_noun(joined_name(name), is_created ? joined_name(nodes.label) : "");
      places.push_back(i);
    }
  }
  const KeyValues none;
  GRAFT_TRY(scan_columns(files, source, places, [&](const graph::List& fields) {
    for (size_t i = 0; i < found.size(); ++i)
      (is_created ? none : keys.at(found[i].nodes.key)).look_up(fields[i], &found[i].counts);
  }));
  std::erase_if(found, [&](const EndProposal& one) {
    const bool is_settled = is_created || is_own || (is_chosen && one.is_exact && !end.nodes.key.empty());
    return !is_settled && (one.is_exact ? one.counts.found == 0 : 2 * one.counts.found <= one.counts.values);
  });
  std::ranges::stable_sort(found, std::greater(),
                           [](const EndProposal& one) { return std::pair(one.is_exact, one.counts.found); });
  found.resize(std::min(found.size(), kMostProposedEnds));
  return found;
}

std::string ends_option(const ImportSource& source, size_t start, size_t end) {
  const auto name = [&](size_t place) {
    const HeaderField field = split_header_field(source.header[place]);
    return source.header[place].empty() ? "index" : parse_column_type(field.word) ? field.name : source.header[place];
  };
  return source.plain ? " --ends " + shell_word(name(start) + ',' + name(end)) : "";
}

}  // namespace

Result<std::vector<EndProposals>> propose_ends(env::FileSystem& files, KnownNodes& known, const ImportSource& source,
                                               const std::array<KnownEnd, 2>& ends) {
  const bool differ = ends[0].nodes.label != ends[1].nodes.label;
  GRAFT_TRY_ASSIGN(const auto starts, propose_end(files, known, source, ends[0], SourceColumn::Role::kStart, differ));
  GRAFT_TRY_ASSIGN(const auto others, propose_end(files, known, source, ends[1], SourceColumn::Role::kEnd, differ));
  std::vector<EndProposals> pairs;
  for (const EndProposal& start : starts) {
    for (const EndProposal& end : others) {
      // Within a table of nodes, every column agrees with the property that it has become.
      const bool may_be_loop =
          !differ && source.header[start.column] == start.nodes.key && source.header[end.column] == end.nodes.key;
      if (start.column == end.column || (may_be_loop && ends[0].is_own_row)) continue;
      pairs.push_back({start, end});
      if (may_be_loop) pairs.back()[1].is_exact = false;
    }
  }
  std::ranges::stable_sort(pairs, std::greater(), [](const EndProposals& pair) {
    return std::tuple(int{pair[0].is_exact} + int{pair[1].is_exact}, pair[0].nodes == pair[1].nodes,
                      pair[0].counts.found + pair[1].counts.found);
  });
  return pairs;
}

std::string options_of_ends(const ImportSource& source) {
  return "--relationships " + shell_word(source.argument) +
         ends_option(source, source.place_of(SourceColumn::Role::kStart), source.place_of(SourceColumn::Role::kEnd));
}

std::string options_of_ends(const ImportSource& source, const EndProposals& ends) {
  const auto title = [](const EndNodes& nodes) {
    return key_title({nodes.label.empty() ? "LABEL" : nodes.label, nodes.key});
  };
  const std::string argument =
      fmt::format("{}:{}:{}={}", source.names.empty() ? "TYPE" : source.names.front(), title(ends[0].nodes),
                  title(ends[1].nodes), source.argument.substr(source.argument.find('=') + 1));
  return "--relationships " + shell_word(argument) + ends_option(source, ends[0].column, ends[1].column);
}

}  // namespace graft::tools
