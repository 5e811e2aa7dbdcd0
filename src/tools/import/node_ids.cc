#include "tools/import/node_ids.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"

namespace graft::tools {

Status NodeIds::make_unique(const std::string& label, const std::string& key) {
  return sink_.change_schema(fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
                                         graph::quoted_name(label), graph::quoted_name(key)));
}

Status NodeIds::declare_nodes(const ImportSource& source) {
  node_sources_.push_back(&source);
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  const std::string label = source.names.empty() ? "" : source.names.front();
  const auto [found, is_new] = spaces_.try_emplace(id->space);
  Space& space = found->second;
  if (is_new) space.index.nodes = {label, id->stored() ? id->name : "id"};
  if (!source.rival_id.empty()) space.rival = source.rival_id;
  if (!id->stored() || label.empty() || !space.stored_as.emplace(label, id->name).second) return {};
  if (sink_.online()) return sink_.find_nodes(label, id->name, &space.index.ids);
  return source.plain ? make_unique(label, id->name) : Status();
}

Status NodeIds::declare_ends(const ImportSource& source) {
  for (const SourceColumn& column : source.columns)
    if (column.is_end()) GRAFT_TRY(find(source, column));
  return {};
}

EndNodes NodeIds::describe(const std::string& where) const {
  const size_t dot = where.find('.');
  if (dot != std::string::npos) return {where.substr(0, dot), where.substr(dot + 1)};
  const auto space = where.empty() && spaces_.size() == 1 ? spaces_.begin() : spaces_.find(where);
  return space == spaces_.end() || space->second.stored_as.empty() ? EndNodes{where, ""} : space->second.index.nodes;
}

bool NodeIds::files_have(const std::string& label, const std::string& key) const {
  return std::ranges::any_of(node_sources_, [&](const ImportSource* source) {
    const auto is_key = [&](const SourceColumn& column) { return column.stored() && column.name == key; };
    return (std::ranges::count(source->names, label) != 0 || source->column(SourceColumn::Role::kLabel) != nullptr) &&
           std::ranges::any_of(source->columns, is_key);
  });
}

NodeIds::Index* NodeIds::by_property(const std::string& label, const std::string& key) {
  const PropertyIndex empty{{.nodes = {label, key}}, !sink_.online() || label.empty()};
  return &by_property_.try_emplace({label, key}, empty).first->second.index;
}

Result<NodeIds::Index*> NodeIds::find(const ImportSource& source, const SourceColumn& end) {
  const std::string& path = source.paths.front();
  for (auto& [name, space] : spaces_) {
    const bool alike =
        end.space.empty() ? spaces_.size() == 1 : source.start.empty() && absl::EqualsIgnoreCase(name, end.space);
    if (spaces_.contains(end.space) ? name != end.space : !alike) continue;
    if (end.name.empty() && !space.rival.empty())
      return bad_input(
          "{0} may refer to the nodes' first column or to '{1}': say which, as in TYPE:{2}.{1}:{2}.{1}={0}", path,
          space.rival, name.empty() ? "LABEL" : name);
    const auto by_name = [&](const auto& stored) { return stored.second == end.name; };
    if (end.name.empty() || std::ranges::any_of(space.stored_as, by_name)) return &space.index;
    if (files_have(name, end.name)) return by_property(name, end.name);
    if (space.stored_as.empty()) return &space.index;
    if (!sink_.online())
      return bad_input("{} refers to {}.{}, but the node files have no such column: their id is '{}'", path, name,
                       end.name, space.stored_as.begin()->second);
  }
  return find_outside_spaces(source, end);
}

Result<NodeIds::Index*> NodeIds::find_outside_spaces(const ImportSource& source, const SourceColumn& end) {
  const std::string &path = source.paths.front(), key = end.name.empty() ? "id" : end.name;
  const auto is_labelled = [](const auto& entry) { return !entry.first.first.empty(); };
  if (end.space.empty()) {
    if (source.create_nodes && spaces_.empty() && std::ranges::none_of(by_property_, is_labelled))
      return by_property("", key);
  } else if (files_have(end.space, key) || (sink_.online() && !source.create_nodes)) {
    return by_property(end.space, key);
  } else if (source.create_nodes && !source.start.empty()) {  // in a header, a.id need not name a label
    if (!sink_.online() && !by_property_.contains({end.space, key})) GRAFT_TRY(make_unique(end.space, key));
    return by_property(end.space, key);
  }
  std::string known;
  for (const auto& [name, space] : spaces_) known += fmt::format("{}'{}'", known.empty() ? "" : ", ", name);
  if (!source.create_nodes && known.empty() && !sink_.online())
    return bad_input("{} refers to nodes: give them with --nodes, or make them from its ends with --create-nodes",
                     path);
  if (!source.create_nodes && !end.space.empty())
    return bad_input(
        "{} refers to the ids of '{}', but the node files have those of {}. To make such nodes from its "
        "ends, give --create-nodes",
        path, end.space, known);
  return bad_input("{0}: name the labels of its ends: --relationships {1}:START_LABEL:END_LABEL={0}", path,
                   source.names.empty() ? "TYPE" : source.names.front());
}

Result<NodeIds::Index*> NodeIds::of_end(const ImportSource& source, SourceColumn::Role role) {
  GRAFT_TRY_ASSIGN(Index* const index, find(source, *source.column(role)));
  for (auto& [name, property] : by_property_) {
    if (&property.index != index || property.current) continue;
    GRAFT_TRY(sink_.find_nodes(name.first, name.second, &index->ids));
    property.current = true;
  }
  return index;
}

Status NodeIds::add_nodes(ImportBatch* batch, bool continue_on_error) {
  struct Entry {
    Index* index;
    graph::Value key;
    const ImportBatch::Row* row;
  };
  std::vector<Entry> entries;  // before the sink takes the values
  for (auto& [name, property] : by_property_) {
    if (!property.current) continue;
    const auto key = static_cast<size_t>(std::ranges::find(*batch->keys, name.second) - batch->keys->begin());
    for (const ImportBatch::Row& row : batch->rows) {
      if (std::ranges::count(batch->names[row.names], name.first) == 0) continue;
      for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at) {
        if (batch->value_keys[at] != key) continue;
        entries.push_back({&property.index, id_key(batch->values[at]), &row});
        property.index.texts = batch->values[at].type() == graph::ValueType::kString;
      }
    }
  }
  GRAFT_TRY(sink_.add(graph::EntityKind::kNode, batch, continue_on_error));
  for (const auto& [index, key, row] : entries) {
    if (row->node == graph::kNoId) continue;
    if (index->ids.find(key) != graph::kNoId)
      return bad_input("{}.{} cannot serve as an id: several nodes have the value {}", index->nodes.label,
                       index->nodes.key, excerpt(to_text(key)));
    index->ids.set(key, row->node);
  }
  return {};
}

void NodeIds::clear() {
  node_sources_.clear();
  spaces_.clear();
  by_property_.clear();
}

}  // namespace graft::tools
