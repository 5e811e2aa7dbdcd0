#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <set>

#include "tables/names.h"
#include "tools/relational/mapping.h"

namespace graft::tools {
namespace {

std::string relationship_type_of(const std::vector<std::string>& words) {
  return words.empty() ? "RELATED" : absl::AsciiStrToUpper(absl::StrJoin(words, "_"));
}

// customer_id gives CUSTOMER. If the columns only repeat the names of a composite key or say "id", the referenced table
// gives the name.
std::string type_of_foreign_key(const ForeignKey& key, const RelationalSchema& schema) {
  ColumnNames telling;
  for (size_t i = 0; i < key.columns.size(); ++i)
    if (key.columns.size() == 1 || key.columns[i] != key.parent_columns[i]) telling.push_back(key.columns[i]);
  return type_of_link(telling.size() == 1 ? telling.front() : "", schema.table(key.parent)->label);
}

// Two keys of one table must not get the same type, or their relationships could not be told apart.
void name_foreign_keys(const RelationalSchema& schema, MappedTable* mapped) {
  std::multiset<std::string> short_types;
  for (MappedForeignKey& key : mapped->foreign_keys)
    short_types.insert(key.type = type_of_foreign_key(key.key, schema));
  for (MappedForeignKey& key : mapped->foreign_keys)
    if (short_types.count(key.type) > 1)
      key.type = relationship_type_of(words_of_name(absl::StrJoin(key.key.columns, " ")));
}

// Numbers the types that still coincide among the relationships that start at one table.
void number_repeated_types(Mapping* mapping) {
  std::set<std::pair<std::string, std::string>> taken;
  const auto claim = [&](const std::string& start, std::string* type) {
    const std::string wanted = *type;
    for (int number = 2; !taken.emplace(start, *type).second; ++number) *type = fmt::format("{}_{}", wanted, number);
  };
  for (MappedTable& mapped : mapping->tables) {
    if (mapped.is_join_table) {
      claim(mapped.foreign_keys.front().key.parent, &mapped.name);
    } else {
      for (MappedForeignKey& key : mapped.foreign_keys) claim(mapped.table, &key.type);
    }
  }
}

// A row of a join table has no identity apart from the two rows that it connects.
bool only_joins_two_rows(const RelationalTable& table, const std::vector<MappedForeignKey>& keys,
                         bool surrogate_joins) {
  const auto is_partial = [](const ForeignKeyConstraint& constraint) { return !constraint.partition.empty(); };
  if (table.stays_nodes || keys.size() != 2 || std::ranges::any_of(table.constraints, is_partial)) return false;
  std::set<std::string> columns;
  for (const MappedForeignKey& end : keys) columns.insert(end.key.columns.begin(), end.key.columns.end());
  if (columns.size() == std::max(keys[0].key.columns.size(), keys[1].key.columns.size())) return false;
  const ColumnNames names(columns.begin(), columns.end());
  const auto is_pair = [&](const UniqueKey& key) { return std::ranges::is_permutation(key.columns, names); };
  if (surrogate_joins && table.are_required(names) && std::ranges::any_of(table.unique_keys, is_pair)) return true;
  if (!table.primary_key.empty()) return std::ranges::is_permutation(columns, table.primary_key);
  return columns.size() == table.columns.size() || table.are_required(names);
}

// Returns the distinct keys in the order of their columns.
std::vector<MappedForeignKey> usable_foreign_keys(const RelationalTable& table, const RelationalSchema& schema,
                                                  std::vector<std::string>* warnings) {
  std::multimap<std::vector<const RelationalColumn*>, ForeignKey> by_position;
  for (const ForeignKey& key : table.foreign_keys) {
    const RelationalTable* parent = schema.table(key.parent);
    std::vector<const RelationalColumn*> position;
    if (parent != nullptr && parent->optional_kind.empty() && key.columns.size() == key.parent_columns.size())
      for (size_t i = 0; i < key.columns.size(); ++i)
        if (table.column(key.columns[i]) != nullptr && parent->column(key.parent_columns[i]) != nullptr)
          position.push_back(table.column(key.columns[i]));
    if (position.size() == key.columns.size()) by_position.emplace(position, key);
    else
      warnings->push_back(
          fmt::format("{} makes no relationships, because the table '{}' or its key is missing or left out.",
                      qualified_columns(table.name, key.columns), key.parent));
  }
  std::vector<MappedForeignKey> keys;
  for (const auto& [position, key] : by_position)
    if (std::ranges::count(keys, key, &MappedForeignKey::key) == 0) keys.push_back({key});
  return keys;
}

}  // namespace

std::string type_of_link(const std::string& column, const std::string& parent_label) {
  std::vector<std::string> words = words_of_name(column);
  std::erase_if(words, [](const std::string& word) { return word == "id" || word == "fk" || word == "uuid"; });
  return relationship_type_of(words.empty() ? words_of_name(parent_label) : words);
}

Mapping propose_mapping(const RelationalSchema& schema, bool surrogate_joins, std::vector<std::string>* warnings) {
  std::set<std::string> referenced;
  for (const RelationalTable& table : schema.tables)
    for (const ForeignKey& key : table.foreign_keys) referenced.insert(key.parent);
  Mapping mapping;
  std::map<std::string, std::vector<std::string>> left_out;
  for (const RelationalTable& table : schema.tables) {
    if (!table.optional_kind.empty()) {
      left_out[table.optional_kind].push_back(table.name);
      continue;
    }
    MappedTable mapped{.table = table.name, .foreign_keys = usable_foreign_keys(table, schema, warnings)};
    mapped.is_join_table =
        !referenced.contains(table.name) && only_joins_two_rows(table, mapped.foreign_keys, surrogate_joins);
    mapped.name = mapped.is_join_table ? relationship_type_of(words_of_name(table.label)) : table.label;
    if (!mapped.is_join_table) {
      mapped.key = table.primary_key;
      name_foreign_keys(schema, &mapped);
    }
    mapping.tables.push_back(std::move(mapped));
  }
  std::ranges::stable_partition(mapping.tables, [](const MappedTable& mapped) { return !mapped.is_join_table; });
  number_repeated_types(&mapping);
  for (const auto& [kind, names] : left_out)
    warnings->push_back(
        fmt::format("{}s are left out unless a mapping names them: {}.", kind, absl::StrJoin(names, ", ")));
  return mapping;
}

}  // namespace graft::tools
