#include "tools/import/mapping_plan.h"

#include <set>

#include "tables/bad_input.h"

namespace graft::tools {
namespace {

Result<std::vector<size_t>> places_of_key(const ImportSource& source, const ColumnNames& names) {
  std::vector<size_t> places;
  for (const std::string& name : names) {
    const auto found = std::ranges::find(source.columns, name, &SourceColumn::name);
    if (found == source.columns.end())
      return bad_input("{} lacks the key column '{}', which other parts of its table have", source.paths.front(), name);
    places.push_back(static_cast<size_t>(found - source.columns.begin()));
  }
  return places;
}

void apply_mapped_columns(const MappedTable& mapped, ImportSource* source) {
  for (SourceColumn& column : source->columns) {
    if (!mapped.stores(column.name)) column.role = SourceColumn::Role::kIgnore;
    if (!column.stored()) continue;
    if (mapped.types.contains(column.name)) column.type = mapped.types.at(column.name);
    // Unlike a database, a file does not enforce its key. As an id, a missing or repeated key makes a bad row.
    if (source->format != TableFormat::kDatabase && mapped.key == ColumnNames{column.name}) {
      column.role = SourceColumn::Role::kId;
      column.space = mapped.table;
      source->mapping.keys.push_back({.name = {.owner = column.space}});
    }
    column.name = mapped.property(column.name);
  }
}

class MappingPlanner {
 public:
  MappingPlanner(const TableSet& tables, const Mapping& mapping) : tables_(tables), mapping_(mapping) {
    for (const MappedTable& mapped : mapping.tables)
      for (const MappedForeignKey& reference : mapped.foreign_keys)
        referenced_[reference.key.parent].insert(reference.key.parent_columns);
  }

  Result<ImportPlan> plan() {
    // Tables with a key come first, so that the check of a repeated online import fails early.
    for (const MappedTable& mapped : mapping_.tables)
      if (!mapped.key.empty()) GRAFT_TRY(add_after_parents(mapped));
    for (const MappedTable& mapped : mapping_.tables) GRAFT_TRY(add_after_parents(mapped));
    return std::move(plan_);
  }

 private:
  // In this order, only the references within a cycle, or to a table without a key, have to wait in memory.
  Status add_after_parents(const MappedTable& mapped) {
    if (!visited_.insert(&mapped).second) return {};
    for (const MappedForeignKey& reference : mapped.foreign_keys)
      if (const MappedTable& parent = *mapping_.nodes_of(reference.key.parent);
          mapped.key.empty() || !parent.key.empty())
        GRAFT_TRY(add_after_parents(parent));
    if (!mapped.key.empty()) {
      plan_.schema.push_back(key_constraint_statement(mapped));
      PlannedKey& key = plan_.keys.emplace_back(PlannedKey{mapped.name});
      for (const std::string& column : mapped.key) key.properties.push_back(mapped.property(column));
    }
    for (ImportSource& source : tables_.sources(mapped.table)) {
      source.mapping.of_table = true;
      source.entity = mapped.is_join_table ? graph::EntityKind::kRelationship : graph::EntityKind::kNode;
      source.names = {mapped.name};
      for (const std::string& column : mapped.key) source.key.push_back(mapped.property(column));
      GRAFT_TRY(add_keys(mapped, &source));
      apply_mapped_columns(mapped, &source);
      GRAFT_TRY(tables_.prepare(mapping_, mapped, &source));
      plan_.sources.push_back(std::move(source));
    }
    return {};
  }

  Status add_keys(const MappedTable& mapped, ImportSource* source) {
    for (const auto& [key, type, reverse] : mapped.foreign_keys) {
      GRAFT_TRY_ASSIGN(auto columns, places_of_key(*source, key.columns));
      source->mapping.references.push_back({.key = {IndexName::Kind::kColumns, key.parent, key.parent_columns},
                                            .columns = std::move(columns),
                                            .type = type,
                                            .reverse = reverse,
                                            .title = qualified_columns(mapped.table, key.columns),
                                            .parent_title = qualified_columns(key.parent, key.parent_columns)});
      const MappedTable& parent = *mapping_.nodes_of(key.parent);
      SourceReference& reference = source->mapping.references.back();
      reference.parent_label = parent.name;
      for (const std::string& column : key.parent_columns)
        reference.parent_properties.push_back(parent.property(column));
    }
    if (mapped.is_join_table) return {};
    for (const ColumnNames& names : referenced_[mapped.table]) {
      GRAFT_TRY_ASSIGN(auto columns, places_of_key(*source, names));
      source->mapping.keys.push_back({{IndexName::Kind::kColumns, mapped.table, names}, std::move(columns)});
    }
    return {};
  }

  const TableSet& tables_;
  const Mapping& mapping_;
  std::map<std::string, std::set<ColumnNames>> referenced_;  // the referenced keys, by table
  std::set<const MappedTable*> visited_;
  ImportPlan plan_;
};

}  // namespace

Result<ImportPlan> plan_mapping(const TableSet& tables, const Mapping& mapping) {
  return MappingPlanner(tables, mapping).plan();
}

}  // namespace graft::tools
