#include "tools/import/file_mapper.h"

#include <absl/strings/match.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "base/user_text.h"
#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/columns.h"
#include "tables/end_key.h"
#include "tables/foreign_key_guess.h"
#include "tables/key_words.h"
#include "tools/import/end_resolver.h"

namespace graft::tools {

Status FileMapper::propose(ImportSource& source) {
  if (source.mapping.of_table) return {};
  RoleGuess& roles = guesses_[&source];
  if (source.nodes()) {
    roles.needs_ids = !std::ranges::all_of(all_, &ImportSource::nodes);
    roles.wanted_id = only_key_of_ends(source);
  } else {
    GRAFT_TRY_ASSIGN(roles.nodes[0], describe(source.start));
    GRAFT_TRY_ASSIGN(roles.nodes[1], describe(source.end));
    roles.all_labels = known_.stored_labels();
    note_related_sources(source, &roles);
    source.mapping.optional_ends = roles.supplies_nodes;
  }
  if (source.header_kind == ImportSource::Header::kConfigured) {
    GRAFT_TRY_ASSIGN(const auto catalog, sink_.catalog());
    GRAFT_TRY(with_place(source.paths.front(), columns_from_schema(&source, *catalog)));
  } else {
    GRAFT_TRY(reader_.find_columns(source, &roles));
    if (source.nodes()) GRAFT_TRY(prefer_referenced_id(&source, &roles));
  }
  return source.nodes() ? plan_key(source, roles) : plan_references(source);
}

Result<std::vector<std::string>> FileMapper::confirm(ImportSource& source) {
  if (source.mapping.of_table || source.nodes()) return std::vector<std::string>();
  known_.note_files_are_loaded();
  const std::string& path = source.paths.front();
  RoleGuess& roles = guesses_.at(&source);
  EndResolver resolver(reader_, linker_, known_, source, roles);
  if (source.plain) {
    GRAFT_TRY_ASSIGN(const auto indexes, resolver.add_evidence());
    GRAFT_TRY(with_place(path, columns_from_header(&source, &roles)));
    GRAFT_TRY(reader_.review_ends(source, &roles, linker_.index(indexes[0]).ids, linker_.index(indexes[1]).ids));
    GRAFT_TRY(plan_references(source));  // other columns may have become the ends
  }
  auto warnings = resolver.decide();
  if (!warnings.ok()) return with_place(path, warnings.error()).error();
  GRAFT_TRY(check_rival_ids(source, roles));
  const bool is_table_of_nodes = roles.supplies_nodes || !roles.own_keys[0].empty() || !roles.own_keys[1].empty();
  const auto supplies_nodes = [](const auto& entry) { return entry.second.supplies_nodes; };
  if (is_table_of_nodes) {
    if (std::string copies = drop_or_warn_about_copied_columns(&source); !copies.empty())
      warnings->push_back(std::move(copies));
  } else if (source.keys_only && std::ranges::none_of(guesses_, supplies_nodes)) {
    warnings->emplace_back(
        "--keys-only has no effect, because this file is no table of nodes. To leave a column out, give "
        "--skip-column.");
  }
  if (!source.end_columns.empty() && !are_given_ends_used(source))
    warnings->push_back(fmt::format("--ends {} has no effect, because the header {}.",
                                    absl::StrJoin(source.end_columns, ","),
                                    source.plain ? "lacks such a column" : "declares the ends"));
  return warnings;
}

// One --ends serves all files that have those columns.
bool FileMapper::are_given_ends_used(const ImportSource& source) const {
  return std::ranges::any_of(guesses_, [&](const auto& entry) {
    const auto is_same_name = [](const std::string& a, const std::string& b) { return absl::EqualsIgnoreCase(a, b); };
    return (entry.first == &source || source.ends_scope != ImportSource::EndsScope::kOwn) &&
           std::ranges::equal(entry.second.ends.names, source.end_columns, is_same_name);
  });
}

// If the nodes' first column became their id for want of a better one, an end has to name that column or its rival.
Status FileMapper::check_rival_ids(const ImportSource& source, const RoleGuess& roles) const {
  std::array ends{source.start, source.end};
  std::string rival;
  for (const size_t side : {0U, 1U}) {
    const IndexName& key = source.mapping.references[side].key;
    const SourceColumn& end = *source.column(side == 0 ? SourceColumn::Role::kStart : SourceColumn::Role::kEnd);
    if (key.kind != IndexName::Kind::kId || !end.name.empty()) continue;
    const std::string& other = spaces_.at(key.owner).rival;
    if (other.empty() || !keys_named_by(roles.ends.names[side], {linker_.index(key).nodes.key, other}).empty())
      continue;
    rival = other;
    ends[side] = key_title({key.owner.empty() ? "LABEL" : key.owner, rival});
  }
  if (rival.empty()) return {};
  return bad_input("{0} may refer to the nodes' first column or to '{1}': say which, as in TYPE:{2}:{3}={0}",
                   source.paths.front(), rival, ends[0].empty() ? "LABEL" : ends[0],
                   ends[1].empty() ? "LABEL" : ends[1]);
}

// The property by which all relationships refer to these nodes, as in R:P.title:P.title; or empty.
std::string FileMapper::only_key_of_ends(const ImportSource& nodes) const {
  std::set<std::string> keys;
  for (const ImportSource& source : all_) {
    if (source.nodes() || nodes.names.empty()) continue;
    for (const std::string& where : {source.start, source.end}) {
      if (where.empty() || where == nodes.names.front()) return "";
      if (where.starts_with(nodes.names.front() + '.')) keys.insert(where.substr(nodes.names.front().size() + 1));
    }
  }
  return keys.size() == 1 ? *keys.begin() : "";
}

void FileMapper::note_related_sources(const ImportSource& relationships, RoleGuess* roles) const {
  const auto real = [&](const std::string& path) {
    const Result<std::string> resolved = files_.real_path(path);
    return resolved.ok() ? *resolved : path;
  };
  const std::string& path = relationships.paths.front();
  const auto is_same_file = [&](const std::string& other) {
    return other.ends_with(path.substr(path.rfind('/') + 1)) && real(other) == real(path);
  };
  for (const ImportSource& other : all_) {
    if (other.nodes()) roles->all_labels.insert(other.names.begin(), other.names.end());
    if (&other == &relationships || std::ranges::none_of(other.paths, is_same_file)) continue;
    if (!other.nodes()) {
      roles->has_several_keys = true;
      continue;
    }
    roles->supplies_nodes = true;
    const SourceColumn* id = other.column(SourceColumn::Role::kId);
    for (const size_t side : {0U, 1U}) {
      const EndNodes& end = roles->nodes[side];
      if (id != nullptr && (other.names.empty() ? end.label.empty() : std::ranges::count(other.names, end.label) != 0))
        roles->own_keys[side] = end.key.empty() ? id->name : end.key;
    }
  }
}

// Makes a column such as shelf_id the id of the nodes Shelf, if another file's relationships have such a column.
Status FileMapper::prefer_referenced_id(ImportSource* nodes, RoleGuess* roles) {
  if (!nodes->plain || nodes->names.empty() || !roles->wanted_id.empty()) return {};
  const std::string& label = nodes->names.front();
  const auto id = std::ranges::find_if(nodes->columns, [&](const SourceColumn& column) {
    return absl::EndsWithIgnoreCase(column.name, "id") && is_named_after(column.name, {label, ""});
  });
  if (id == nodes->columns.end() || id->role != SourceColumn::Role::kProperty) return {};
  for (const ImportSource& other : all_) {
    if (other.nodes() || other.paths == nodes->paths ||
        (!other.start.empty() && other.start != label && other.end != label))
      continue;
    ImportSource unread = other;
    const auto table = reader_.open(unread, other.paths.front());  // errors are reported when that file has its turn
    const auto refers = [&](const std::string& name) { return absl::EndsWithIgnoreCase(name, id->name); };
    if (!table.ok() || std::ranges::none_of((*table)->header(), refers)) continue;
    roles->wanted_id = id->name;
    return columns_from_header(nodes, roles);
  }
  return {};
}

Status FileMapper::make_unique(const std::string& label, const std::string& key) {
  const std::string statement = fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE",
                                            graph::quoted_name(label), graph::quoted_name(key));
  if (!sink_.online()) return sink_.change_schema(statement);
  // In a running database, a new constraint could refuse the writes of other applications.
  const auto catalog = sink_.catalog();
  if (!catalog.ok()) return {};  // the user may import without the right to see the schema
  const auto serves = [&](const graph::IndexDefinition& index) {
    return index.kind == graph::IndexKind::kRange && index.entity == graph::EntityKind::kNode &&
           index.keys.size() == 1 && (*catalog)->label_name(index.labels_or_types.front()) == label &&
           (*catalog)->property_key_name(index.keys.front()) == key;
  };
  if (std::ranges::none_of((*catalog)->indexes(), serves))
    fmt::print(stderr, "Note: {} has no index. For fast lookups, run: {}\n", escape_controls(label + "." + key),
               escape_controls(statement));
  return {};
}

Status FileMapper::plan_key(ImportSource& source, const RoleGuess& roles) {
  const SourceColumn* id = source.column(SourceColumn::Role::kId);
  if (id == nullptr) return {};
  const std::string label = source.names.empty() ? "" : source.names.front();
  const auto [found, is_new] = spaces_.try_emplace(id->space);
  Space& space = found->second;
  source.mapping.keys.push_back({.name = {.owner = id->space}});
  KeyLinker::Index& index = linker_.index(source.mapping.keys.back().name);
  if (is_new) index.nodes = {label, id->stored() ? id->name : "id"};
  if (source.plain && !label.empty() && roles.wanted_id.empty() && !absl::EqualsIgnoreCase(id->name, "id") &&
      id->name != "~id")
    source.mapping.advice = fmt::format(
        "'{0}' is only guessed to be the id. If another column is the key, name that column in each --relationships: "
        "write {1}.KEY for the label {1}, as in TYPE:{1}.KEY:{1}.KEY=FILE.",
        id->name, label);
  if (!roles.rival_id.empty()) space.rival = roles.rival_id;
  if (!id->stored() || label.empty() || !space.stored_as.emplace(label, id->name).second) return {};
  GRAFT_TRY(known_.add_stored_ids(label, id->name, &index.ids));
  return source.plain ? make_unique(label, id->name) : Status();
}

Status FileMapper::plan_references(ImportSource& source) {
  source.mapping.references.clear();
  for (const SourceColumn::Role role : {SourceColumn::Role::kStart, SourceColumn::Role::kEnd}) {
    GRAFT_TRY_ASSIGN(const IndexName key, find(source, *source.column(role)));
    source.mapping.references.push_back({.key = key, .required = true, .lenient = true});
  }
  return {};
}

Result<EndNodes> FileMapper::describe(const std::string& where) {
  if (where.find('.') != std::string::npos) return EndNodes::parse(where);
  const auto space = where.empty() && spaces_.size() == 1 ? spaces_.begin() : spaces_.find(where);
  if (space != spaces_.end() && !space->second.stored_as.empty()) return linker_.index({.owner = space->first}).nodes;
  if (space != spaces_.end() || where.empty()) return EndNodes{where, ""};
  GRAFT_TRY_ASSIGN(std::string id, known_.id_of(where));
  return EndNodes{where, std::move(id)};
}

Result<IndexName> FileMapper::by_property(const std::string& label, const std::string& key) {
  by_property_.emplace(label, key);
  return known_.index(label, key);
}

Result<IndexName> FileMapper::find(const ImportSource& source, const SourceColumn& end) {
  const std::string& path = source.paths.front();
  for (auto& [name, space] : spaces_) {
    const bool alike =
        end.space.empty() ? spaces_.size() == 1 : source.start.empty() && absl::EqualsIgnoreCase(name, end.space);
    if (spaces_.contains(end.space) ? name != end.space : !alike) continue;
    const auto by_name = [&](const auto& stored) { return stored.second == end.name; };
    if (end.name.empty() || std::ranges::any_of(space.stored_as, by_name)) return IndexName{.owner = name};
    if (!name.empty() && known_.files_have(name, end.name)) return by_property(name, end.name);
    if (space.stored_as.empty()) return IndexName{.owner = name};
    if (!sink_.online())
      return bad_input("{} refers to {}.{}, but the node files have no such column: their id is '{}'", path, name,
                       end.name, space.stored_as.begin()->second);
  }
  return find_outside_spaces(source, end);
}

Result<IndexName> FileMapper::find_outside_spaces(const ImportSource& source, const SourceColumn& end) {
  const std::string& path = source.paths.front();
  std::string key = end.name;
  if (key.empty() && !end.space.empty()) {
    GRAFT_TRY_ASSIGN(key, known_.id_of(end.space));
    if (key.empty()) return by_property(end.space, "id");  // it finds no node, so EndResolver looks for the key
  }
  if (key.empty()) key = "id";
  const auto is_labelled = [](const auto& entry) { return !entry.first.empty(); };
  if (end.space.empty()) {
    if (source.create_nodes && spaces_.empty() && std::ranges::none_of(by_property_, is_labelled))
      return by_property("", key);
  } else if (known_.files_have(end.space, key) || (sink_.online() && !source.create_nodes)) {
    return by_property(end.space, key);
  } else if (source.create_nodes && !source.start.empty()) {  // in a header, a.id need not name a label
    if (!by_property_.contains({end.space, key})) GRAFT_TRY(make_unique(end.space, key));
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
