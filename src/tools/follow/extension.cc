#include "tools/follow/extension.h"

#include <absl/strings/str_split.h>

#include "tools/follow/messages.h"
#include "tools/follow/table_checks.h"

namespace graft::tools::follow {
namespace {

// A stored foreign key, or an end of a stored join table.
struct StoredKey {
  std::string type, parent_label;
  std::set<std::string> names, ids;  // of the columns; an id is the table's object id with the column's number
  MappedForeignKey* successor = nullptr;
};

StoredKey stored_end(const OwnedPart& join, size_t side) {
  StoredKey key{.parent_label = side == 0 ? join.start : join.end};
  for (const auto& [property, number] : join.end_keys[side]) {
    key.names.insert(join.version.columns.at(column_place(number)).name);
    key.ids.insert(join.oid + '.' + number);
  }
  return key;
}

StoredKey stored_foreign_key(const OwnedPart& part) {
  StoredKey key{part.name, part.end};
  for (const ColumnVersion& column : part.version.columns) key.names.insert(column.name);
  const std::vector<std::string> numbers = absl::StrSplit(part.oid, '.');
  for (size_t i = 1; i < numbers.size(); ++i) key.ids.insert(numbers[0] + '.' + numbers[i]);
  return key;
}

// Pairs stored keys with present ones, from the strongest evidence to the weakest. A column that has taken over the
// name of another counts as its replacement, unless the two have swapped their names.
void find_successors(const Model& model, bool of_join, MappedTable* mapped, std::vector<StoredKey>* stored) {
  const RelationalTable& table = *model.catalog.schema.table(mapped->table);
  for (size_t evidence = 0; evidence < 6; ++evidence)
    for (StoredKey& old : *stored)
      for (MappedForeignKey& key : mapped->foreign_keys) {
        if (old.successor != nullptr || std::ranges::count(*stored, &key, &StoredKey::successor) != 0) continue;
        const std::set<std::string> names(key.key.columns.begin(), key.key.columns.end());
        std::set<std::string> ids;
        for (const std::string& name : names) ids.insert(table.oid + '.' + table.column(name)->number);
        const MappedTable* parent = model.mapping.nodes_of(key.key.parent);
        const bool same_parent = parent != nullptr && parent->name == old.parent_label;
        const auto has_names = [&](const StoredKey& other) { return other.names == names; };
        const auto has_old_names = [&](const MappedForeignKey& other) {
          return std::ranges::is_permutation(other.key.columns, old.names);
        };
        const std::array fits{
            same_parent && ids == old.ids && std::ranges::any_of(*stored, has_names) &&
                std::ranges::any_of(mapped->foreign_keys, has_old_names),
            same_parent && names == old.names,
            ids == old.ids,
            names == old.names,
            same_parent && (std::ranges::includes(ids, old.ids) || std::ranges::includes(old.ids, ids)),
            same_parent && of_join && includes_columns(table.primary_key, key.key.columns) &&
                (stored->front().parent_label != stored->back().parent_label ||
                 stored->front().successor != stored->back().successor)};
        if (fits[evidence]) old.successor = &key;
      }
}

Status keep_join(const OwnedPart& old, const Model& model, MappedTable* mapped) {
  std::vector ends{stored_end(old, 0), stored_end(old, 1)};
  find_successors(model, true, mapped, &ends);
  for (const StoredKey& end : ends) {
    if (end.successor != nullptr) continue;
    if (std::ranges::count(model.mapping.tables, end.parent_label, &MappedTable::name) == 0)
      return bad_input("the join table has lost the table at its end {}.", end.parent_label);
    return try_again(fmt::format("the join table needs its foreign key to {} again.", end.parent_label));
  }
  mapped->foreign_keys = {{ends[0].successor->key}, {ends[1].successor->key}};
  mapped->is_join_table = true;
  mapped->key.clear();
  return {};
}

// A table that is renamed to the name of a dropped table replaces that table.
const std::string& kept_name(const OwnedPart& old, const std::string& table, const Position& position) {
  for (const OwnedPart& dropped : position.retired)
    if (old.table != table && dropped.table == table && dropped.is_nodes() == old.is_nodes()) return dropped.name;
  return old.name;
}

// Queries that use the wanted name would silently get the data of another table or key.
void warn_about_taken_name(const char* kind, const std::string& table, const std::string& wanted,
                           const std::string& given, Model* model) {
  if (given == wanted) return;
  model->warnings.push_back(fmt::format(
      "the table {0} gets the {1} {2}, because the {1} {3} stays with the rows that have it already. To choose other "
      "names, give --mapping and start once with --resync.",
      table, kind, given, wanted));
}

// Numbers the guessed types that coincide with a kept type at the same table.
void keep_types(const Position& position, const Predecessors& predecessors, Model* model) {
  std::set<std::pair<std::string, std::string>> taken;
  std::vector<std::tuple<std::string, std::string, std::string*>> guessed;  // the table, the start and the type
  for (MappedTable& mapped : model->mapping.tables) {
    if (mapped.is_join_table) {
      const std::string& start = mapped.foreign_keys[0].key.parent;
      if (predecessors.contains(mapped.table)) taken.emplace(start, mapped.name);
      else guessed.emplace_back(mapped.table, start, &mapped.name);
      continue;
    }
    std::erase_if(mapped.foreign_keys, [&](const MappedForeignKey& link) {
      const Status fit = check_link(model->catalog.schema, model->mapping, mapped, link.key);
      if (!fit.ok()) model->warnings.push_back("a foreign key makes no relationships: " + fit.error().message);
      return !fit.ok();
    });
    std::vector<StoredKey> stored;
    for (const Footprint* parts : {&position.footprint, &position.retired})
      for (const OwnedPart& part : *parts)
        if (part.is_foreign_key() && part.start == mapped.name) stored.push_back(stored_foreign_key(part));
    find_successors(*model, false, &mapped, &stored);
    for (MappedForeignKey& key : mapped.foreign_keys) {
      const auto old = std::ranges::find(stored, &key, &StoredKey::successor);
      if (old != stored.end() && taken.emplace(mapped.table, old->type).second) key.type = old->type;
      else guessed.emplace_back(mapped.table, mapped.table, &key.type);
    }
  }
  for (const auto& [table, start, type] : guessed) {
    const std::string wanted = *type;
    for (int number = 2; !taken.emplace(start, *type).second; ++number) *type = fmt::format("{}_{}", wanted, number);
    warn_about_taken_name("type", table, wanted, *type, model);
  }
}

}  // namespace

Predecessors find_predecessors(const Position& position, const RelationalSchema& schema) {
  Predecessors found;
  std::set<const OwnedPart*> continued;
  for (size_t evidence = 0; evidence < 3; ++evidence)
    for (const OwnedPart& old : position.footprint) {
      if (old.is_foreign_key() || continued.contains(&old)) continue;
      const auto same = std::ranges::find(schema.tables, old.oid, &RelationalTable::oid);
      const bool is_gone = same == schema.tables.end();
      const RelationalTable* table =
          std::array{is_gone && schema.table(old.table) == nullptr ? schema.table(old.first_table) : nullptr,
                     schema.table(old.table), is_gone ? nullptr : &*same}[evidence];
      // A view often takes the old name of a renamed table.
      if (table != nullptr && table->optional_kind != "view" && found.emplace(table->name, &old).second)
        continued.insert(&old);
    }
  return found;
}

Problems extend_mapping(const Position& position, const Predecessors& predecessors, Model* model) {
  std::vector<MappedTable>& tables = model->mapping.tables;
  std::set<std::string> labels;
  for (MappedTable& mapped : tables)
    if (const auto old = predecessors.find(mapped.table); old != predecessors.end())
      labels.insert(mapped.name = kept_name(*old->second, mapped.table, position));
  for (MappedTable& mapped : tables) {
    if (mapped.is_join_table || predecessors.contains(mapped.table)) continue;
    const std::string wanted = mapped.name;
    while (!labels.insert(mapped.name).second)
      mapped.name = model->catalog.schema.table(mapped.table)->schema_name + '.' + mapped.name;
    warn_about_taken_name("label", mapped.table, wanted, mapped.name, model);
  }
  Problems problems;
  for (MappedTable& mapped : tables)
    if (const auto old = predecessors.find(mapped.table); old != predecessors.end() && !old->second->is_nodes())
      if (const Status kept = keep_join(*old->second, *model, &mapped); !kept.ok())
        problems.emplace(mapped.table, kept.error());
  std::ranges::stable_sort(tables, {},
                           [](const MappedTable& mapped) { return std::tie(mapped.is_join_table, mapped.table); });
  keep_types(position, predecessors, model);
  return problems;
}

}  // namespace graft::tools::follow
