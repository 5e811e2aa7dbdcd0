#pragma once

#include "env/posix/sql/connection.h"
#include "tables/column_type.h"
#include "tables/decimals.h"

namespace graft::tools {

enum class SqlDialect : uint8_t { kSqlite, kPostgres };

// A column of a query's result.
struct SqlField {
  std::string title;  // for warnings; empty if the values are not stored
  ColumnType type;
  bool is_key = false;  // rounding could make two keys equal, so a long decimal stays text
  std::string unsupported_type;
  bool padded = false;  // trailing blanks are dropped
  DecimalForm decimals = DecimalForm::kUnchosen;
};

enum class SqlLoss : uint8_t { kNone, kLongDecimal, kUnconverted, kNotUtf8, kUnsupportedType };

// Returns a storable value or null. A cell that does not fit the field's type is kept as the database sent it, and so
// is a long decimal unless the field chooses floats. Sets *loss only if there is one.
graph::Value sql_value(const env::SqlCell& cell, const SqlField& field, SqlDialect dialect, SqlLoss* loss);

}  // namespace graft::tools
