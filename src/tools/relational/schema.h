#pragma once

// The tables of a database or a folder, with their keys.

#include <algorithm>
#include <string>
#include <vector>

#include "tables/column_type.h"

namespace graft::tools {

using ColumnNames = std::vector<std::string>;

struct ForeignKey {
  ColumnNames columns;
  std::string parent;  // the referenced table
  ColumnNames parent_columns;

  bool operator==(const ForeignKey&) const = default;
};

struct RelationalColumn {
  std::string name;
  bool not_null = false;

  // The remaining members are only for databases.
  ColumnType type;  // not declared: each value keeps the type that the database sends
  // Between columns of the same class, SQL's equality is the identity of the values. Empty: only the database can
  // compare the values.
  std::string equality_class;
  std::string cast, collate;     // SQL that follows the column when it is selected, and when it is compared
  std::string unsupported_type;  // the name of the type, if Graft has no counterpart
};

struct RelationalTable {
  std::string name, label;
  std::vector<RelationalColumn> columns;
  ColumnNames primary_key;
  std::vector<ForeignKey> foreign_keys;
  std::string optional_kind;  // such as "view", for a table that is only imported if a mapping names it
  std::string warning;        // applies if the table is imported

  // The remaining members are only for databases.
  std::string from_sql;   // the table in a FROM clause
  std::string count_sql;  // a query that estimates the number of rows, or empty
  // The foreign keys that only some partitions declare, each with an SQL condition on the row `t`.
  std::vector<std::pair<ForeignKey, std::string>> partial_keys;

  const RelationalColumn* column(const std::string& column_name) const {
    const auto found = std::ranges::find(columns, column_name, &RelationalColumn::name);
    return found == columns.end() ? nullptr : &*found;
  }
};

struct RelationalSchema {
  std::vector<RelationalTable> tables;
  // These concern the proposed mapping. An ambiguity is a foreign key with two readings, between which the user has to
  // choose.
  std::vector<std::string> warnings, ambiguities;

  const RelationalTable* table(const std::string& name) const {
    const auto found = std::ranges::find(tables, name, &RelationalTable::name);
    return found == tables.end() ? nullptr : &*found;
  }
};

}  // namespace graft::tools
