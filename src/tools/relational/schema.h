#pragma once

// The tables of a database or a folder, with their keys.

#include <algorithm>
#include <string>
#include <vector>

#include "tables/column_type.h"

namespace graft::tools {

using ColumnNames = std::vector<std::string>;

inline bool includes_columns(const ColumnNames& all, const ColumnNames& some) {
  return std::ranges::all_of(some, [&](const std::string& name) { return std::ranges::count(all, name) != 0; });
}

struct ForeignKey {
  ColumnNames columns;
  std::string parent;  // the referenced table
  ColumnNames parent_columns;

  bool operator==(const ForeignKey&) const = default;
};

// A foreign key as PostgreSQL enforces it.
struct ForeignKeyConstraint {
  ForeignKey key;
  // For each column, the SQL that follows the parent's value and the SQL that follows the child's value in a
  // comparison.
  std::vector<std::pair<std::string, std::string>> comparisons;
  bool validated = false;
  std::string partition;  // the object id of the partition that declares the key, or empty for the whole table
  std::string condition;  // SQL that selects the rows `t` to which the key applies, or empty for all rows
};

struct UniqueKey {
  ColumnNames columns;
  bool deferrable = false;
};

struct RelationalColumn {
  std::string name;
  bool not_null = false;
  bool has_texts = false;  // only for files: the first rows have a value that begins with a letter

  // The remaining members are only for databases.
  ColumnType type;  // not declared: each value keeps the type that the database sends
  // Between columns of the same class, SQL's equality is the identity of the values. Empty: only the database can
  // compare the values.
  std::string equality_class;
  std::string collate;           // SQL that follows the column when it is compared
  std::string unsupported_type;  // the name of the type, if Graft has no counterpart
  ColumnType proposed_type;      // replaces the text of an unsupported type if the user accepts the proposals
  bool padded = false;           // trailing blanks are not part of a value
  bool may_be_long = false;      // the type admits decimals whose digits a float does not keep
  bool money = false, generated = false, is_json = false;
  std::string number;  // identifies a column of PostgreSQL across renamings
};

struct RelationalTable {
  std::string name, label;
  std::vector<RelationalColumn> columns;
  ColumnNames primary_key;
  std::vector<ForeignKey> foreign_keys;
  std::string optional_kind;      // such as "view", for a table that is only imported if a mapping names it
  bool has_row_security = false;  // the user may see only some of the rows
  bool stays_nodes = false;       // the table is not proposed as a join table

  // The remaining members are only for databases.
  std::string from_sql;   // the table in a FROM clause
  std::string count_sql;  // a query that estimates the number of rows, or empty
  std::vector<UniqueKey> unique_keys;
  std::string oid, schema_name;  // only for PostgreSQL, like the constraints
  std::vector<ForeignKeyConstraint> constraints;

  bool are_required(const ColumnNames& names) const {
    return std::ranges::all_of(names, [&](const std::string& part) { return column(part)->not_null; });
  }
  // Whether the columns include a unique key.
  bool are_unique(const ColumnNames& names) const {
    return (!primary_key.empty() && includes_columns(names, primary_key)) ||
           std::ranges::any_of(unique_keys, [&](const UniqueKey& key) { return includes_columns(names, key.columns); });
  }
  const RelationalColumn* column(const std::string& column_name) const {
    const auto found = std::ranges::find(columns, column_name, &RelationalColumn::name);
    return found == columns.end() ? nullptr : &*found;
  }
};

struct RelationalSchema {
  std::vector<RelationalTable> tables;
  std::vector<std::string> warnings;  // about the proposed mapping
  bool declares_keys = true;          // false for files

  const RelationalTable* table(const std::string& name) const {
    const auto found = std::ranges::find(tables, name, &RelationalTable::name);
    return found == tables.end() ? nullptr : &*found;
  }
};

}  // namespace graft::tools
