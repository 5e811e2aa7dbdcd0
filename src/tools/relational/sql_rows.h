#pragma once

#include "tables/table.h"
#include "tools/relational/sql_values.h"

namespace graft::tools {

struct SqlQuery {
  SqlDialect dialect;
  std::string table, select;
  std::vector<SqlField> fields;  // at least one
};

// Streams the result as blocks of storable values, and counts the values that are not kept exactly. The reader's
// position is a number of rows.
Result<std::unique_ptr<TableReader>> read_sql_rows(env::SqlConnection& connection, const SqlQuery& query);

}  // namespace graft::tools
