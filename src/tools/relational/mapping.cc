#include "tools/relational/mapping.h"

#include <absl/strings/str_join.h>

#include <set>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"

namespace graft::tools {
namespace {

bool is_usable_graph_name(const std::string& name) {
  return !name.empty() && valid_utf8_bytes(name) == name.size() && name.find('\0') == std::string::npos;
}

Status check_columns_exist(const RelationalTable& table, const ColumnNames& names) {
  for (const std::string& name : names) {
    if (table.column(name) != nullptr) continue;
    const auto append = [](std::string* out, const RelationalColumn& column) { *out += column.name; };
    return bad_input("'{}' has no column '{}'. Its columns are: {}", table.name, name,
                     abbreviated(absl::StrJoin(table.columns, ", ", append), 500));
  }
  return {};
}

Status check_mapped_columns(const MappedTable& mapped, const RelationalTable& table) {
  GRAFT_TRY(check_columns_exist(table, mapped.key));
  GRAFT_TRY(check_columns_exist(table, mapped.skipped));
  for (const auto& entry : mapped.renamed) GRAFT_TRY(check_columns_exist(table, {entry.first}));
  for (const auto& entry : mapped.types) GRAFT_TRY(check_columns_exist(table, {entry.first}));
  for (const std::string& column : mapped.key)
    if (!mapped.stores(column))
      return bad_input("{}.{} is skipped, so it cannot be in the mapping's \"key\"", table.name, column);
  std::set<std::string> properties;
  for (const RelationalColumn& column : table.columns) {
    const std::string property = mapped.property(column.name);
    if (mapped.stores(column.name) && (!is_usable_graph_name(property) || !properties.insert(property).second))
      return bad_input(
          "the property name '{}' of '{}' is empty, repeated or not UTF-8: choose another with \"rename\" in a mapping",
          property, table.name);
  }
  return {};
}

Status check_mapped_key(const MappedTable& child, const MappedForeignKey& mapped, const Mapping& mapping,
                        const RelationalSchema& schema) {
  const ForeignKey& key = mapped.key;
  const std::string title = qualified_columns(child.table, key.columns);
  if (!child.is_join_table && !is_usable_graph_name(mapped.type))
    return bad_input("{} needs a \"type\" in the mapping", title);
  if (mapping.nodes_of(key.parent) == nullptr)
    return bad_input("{} references '{}', which is not among the \"nodes\": add that table, or remove the reference",
                     title, key.parent);
  if (key.columns.empty() || key.columns.size() != key.parent_columns.size())
    return bad_input("{} references {}: \"columns\" and \"key\" need the same number of columns, and at least one",
                     title, qualified_columns(key.parent, key.parent_columns));
  GRAFT_TRY(check_columns_exist(*schema.table(child.table), key.columns));
  return check_columns_exist(*schema.table(key.parent), key.parent_columns);
}

}  // namespace

bool MappedTable::stores(const std::string& column) const {
  const auto has_column = [&](const MappedForeignKey& end) { return std::ranges::count(end.key.columns, column) != 0; };
  return std::ranges::count(skipped, column) == 0 && !(is_join_table && std::ranges::any_of(foreign_keys, has_column));
}

const MappedTable* Mapping::nodes_of(const std::string& table) const {
  for (const MappedTable& mapped : tables)
    if (!mapped.is_join_table && mapped.table == table) return &mapped;
  return nullptr;
}

Status check_mapping(const Mapping& mapping, const RelationalSchema& schema) {
  if (mapping.tables.empty()) return bad_input("there is no table to import");
  for (const MappedTable& mapped : mapping.tables) {
    const RelationalTable* table = schema.table(mapped.table);
    if (table == nullptr)
      return bad_input("there is no table '{}': --write-mapping shows the tables' names", mapped.table);
    if (!mapped.is_join_table && mapping.nodes_of(mapped.table) != &mapped)
      return bad_input("'{}' is among the \"nodes\" twice: remove one entry", mapped.table);
    if (!is_usable_graph_name(mapped.name))
      return bad_input("the label or type of '{}' is empty or not UTF-8: choose another in a mapping", mapped.table);
    GRAFT_TRY(check_mapped_columns(mapped, *table));
  }
  for (const MappedTable& mapped : mapping.tables)
    for (const MappedForeignKey& key : mapped.foreign_keys) GRAFT_TRY(check_mapped_key(mapped, key, mapping, schema));
  return {};
}

std::string key_constraint_statement(const MappedTable& mapped) {
  const auto append = [&](std::string* out, const std::string& column) {
    out->append("n.").append(graph::quoted_name(mapped.property(column)));
  };
  return fmt::format("CREATE CONSTRAINT IF NOT EXISTS FOR (n:{}) REQUIRE ({}) IS UNIQUE",
                     graph::quoted_name(mapped.name), absl::StrJoin(mapped.key, ", ", append));
}

std::string qualified_columns(const std::string& table, const ColumnNames& columns) {
  if (columns.size() == 1) return fmt::format("{}.{}", table, columns.front());
  return fmt::format("{}.({})", table, absl::StrJoin(columns, ", "));
}

std::vector<std::string> describe_mapping(const Mapping& mapping) {
  const auto node = [&](const std::string& table) {
    const MappedTable* nodes = mapping.nodes_of(table);
    GRAFT_CHECK(nodes != nullptr);
    return fmt::format("(:{})", graph::cypher_name(nodes->name));
  };
  std::vector<std::string> lines;
  for (const MappedTable& mapped : mapping.tables)
    if (!mapped.is_join_table)
      lines.push_back(fmt::format("{} from {}, {}{}", node(mapped.table), mapped.table,
                                  mapped.key.empty() ? "without a key" : "with the key ",
                                  absl::StrJoin(mapped.key, ", ")));
  for (const MappedTable& mapped : mapping.tables) {
    if (mapped.is_join_table) {
      const ForeignKey& start = mapped.foreign_keys.front().key;
      const ForeignKey& end = mapped.foreign_keys.back().key;
      lines.push_back(fmt::format("{}-[:{}]->{} from {} and {}", node(start.parent), graph::cypher_name(mapped.name),
                                  node(end.parent), qualified_columns(mapped.table, start.columns),
                                  qualified_columns(mapped.table, end.columns)));
      continue;
    }
    for (const auto& [key, type, reverse] : mapped.foreign_keys)
      lines.push_back(fmt::format("{}-[:{}]->{} from {}", node(reverse ? key.parent : mapped.table),
                                  graph::cypher_name(type), node(reverse ? mapped.table : key.parent),
                                  qualified_columns(mapped.table, key.columns)));
  }
  return lines;
}

}  // namespace graft::tools
