#pragma once

// Says which graph a set of tables becomes. docs/migrate/from-sql.md describes the file.

#include <map>

#include "env/file.h"
#include "tables/decimals.h"
#include "tools/relational/schema.h"

namespace graft::tools {

struct MappedForeignKey {
  ForeignKey key;
  std::string type;      // empty for the ends of a join table
  bool reverse = false;  // the relationship starts at the referenced row
};

struct MappedTable {
  std::string table;
  bool is_join_table = false;
  std::string name;                            // the label, or the type of a join table's relationships
  ColumnNames key;                             // becomes a uniqueness constraint
  std::vector<MappedForeignKey> foreign_keys;  // of a join table: the start and the end
  ColumnNames skipped;
  std::map<std::string, std::string> renamed;
  std::map<std::string, ColumnType> types;
  std::map<std::string, DecimalForm> decimals;  // from --decimals; a mapping file has "types" instead

  bool stores(const std::string& column) const;
  std::string property(const std::string& column) const {
    return renamed.contains(column) ? renamed.at(column) : column;
  }
};

struct Mapping {
  std::vector<MappedTable> tables;

  // Returns null unless the table becomes nodes.
  const MappedTable* nodes_of(const std::string& table) const;
};

// Adds warnings about the tables and keys that the proposal leaves out.
// With `surrogate_joins`, a table can be a join table although it has an id of its own.
Mapping propose_mapping(const RelationalSchema& schema, bool surrogate_joins, std::vector<std::string>* warnings);

// Gives a foreign key the type that the proposal would give it.
std::string type_of_link(const std::string& column, const std::string& parent_label);

// Checks that all tables and columns exist, and that the names suit a graph.
Status check_mapping(const Mapping& mapping, const RelationalSchema& schema);

// Returns a line for each label and each kind of relationship. All referenced tables must become nodes.
std::vector<std::string> describe_mapping(const Mapping& mapping);
std::string key_constraint_statement(const MappedTable& mapped);
// Returns "orders.customer_id" or "lines.(order_id, number)".
std::string qualified_columns(const std::string& table, const ColumnNames& columns);

Result<Mapping> read_mapping(env::FileSystem& files, const std::string& path);
std::string mapping_text(const Mapping& mapping);
// Refuses to replace a file, which may hold the user's edits.
Status write_mapping(env::FileSystem& files, const std::string& path, const Mapping& mapping);

}  // namespace graft::tools
