#include "tools/import/key_plan.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"

namespace graft::tools {

Status KeyPlanner::make_unique(const std::string& label, const std::string& key) {
  return sink_.change_schema(fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
                                         graph::quoted_name(label), graph::quoted_name(key)));
}

Status KeyPlanner::plan_key(ImportSource& source) {
  node_sources_.push_back(&source);
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  const std::string label = source.names.empty() ? "" : source.names.front();
  const auto [found, is_new] = spaces_.try_emplace(id->space);
  Space& space = found->second;
  source.keys.push_back({.name = {.owner = id->space}});
  KeyLinker::Index& index = linker_.index(source.keys.back().name);
  if (is_new) index.nodes = {label, id->stored() ? id->name : "id"};
  if (!source.rival_id.empty()) space.rival = source.rival_id;
  if (!id->stored() || label.empty() || !space.stored_as.emplace(label, id->name).second) return {};
  if (sink_.online()) return sink_.find_nodes(label, id->name, &index.ids);
  return source.plain ? make_unique(label, id->name) : Status();
}

Status KeyPlanner::plan_references(ImportSource& source, bool nodes_are_stored) {
  source.references.clear();
  for (const SourceColumn::Role role : {SourceColumn::Role::kStart, SourceColumn::Role::kEnd}) {
    GRAFT_TRY_ASSIGN(const IndexName key, find(source, *source.column(role)));
    source.references.push_back({.key = key, .required = true, .lenient = true});
    // A running database is asked for its old and new nodes at once. Offline, nodes are indexed as they are added.
    if (linker_.has_index(key) || (sink_.online() && !nodes_are_stored)) continue;
    GRAFT_CHECK(key.kind == IndexName::Kind::kProperty);
    KeyLinker::Index& index = linker_.index(key);
    index.nodes = {key.owner, key.parts.front()};
    if (!key.owner.empty()) GRAFT_TRY(sink_.find_nodes(key.owner, key.parts.front(), &index.ids));
  }
  return {};
}

EndNodes KeyPlanner::describe(const std::string& where) const {
  const size_t dot = where.find('.');
  if (dot != std::string::npos) return {where.substr(0, dot), where.substr(dot + 1)};
  const auto space = where.empty() && spaces_.size() == 1 ? spaces_.begin() : spaces_.find(where);
  if (space == spaces_.end() || space->second.stored_as.empty()) return {where, ""};
  return linker_.index({.owner = space->first}).nodes;
}

bool KeyPlanner::files_have(const std::string& label, const std::string& key) const {
  return std::ranges::any_of(node_sources_, [&](const ImportSource* source) {
    const auto is_key = [&](const SourceColumn& column) { return column.stored() && column.name == key; };
    return (std::ranges::count(source->names, label) != 0 || source->column(SourceColumn::Role::kLabel) != nullptr) &&
           std::ranges::any_of(source->columns, is_key);
  });
}

IndexName KeyPlanner::by_property(const std::string& label, const std::string& key) {
  by_property_.emplace(label, key);
  return {IndexName::Kind::kProperty, label, {key}};
}

Result<IndexName> KeyPlanner::find(const ImportSource& source, const SourceColumn& end) {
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
    if (end.name.empty() || std::ranges::any_of(space.stored_as, by_name)) return IndexName{.owner = name};
    if (files_have(name, end.name)) return by_property(name, end.name);
    if (space.stored_as.empty()) return IndexName{.owner = name};
    if (!sink_.online())
      return bad_input("{} refers to {}.{}, but the node files have no such column: their id is '{}'", path, name,
                       end.name, space.stored_as.begin()->second);
  }
  return find_outside_spaces(source, end);
}

Result<IndexName> KeyPlanner::find_outside_spaces(const ImportSource& source, const SourceColumn& end) {
  const std::string &path = source.paths.front(), key = end.name.empty() ? "id" : end.name;
  const auto is_labelled = [](const auto& entry) { return !entry.first.empty(); };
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

}  // namespace graft::tools
