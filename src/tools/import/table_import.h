#pragma once

// The commands for --from with a relational database or a folder of tables. They print the mapping.

#include "env/posix/sql/connection.h"
#include "tools/import/plan.h"

namespace graft::tools {

enum class TableOrigin : uint8_t { kNone, kSqlite, kPostgres, kFolder };
TableOrigin find_table_origin(env::FileSystem& files, const std::string& from);

struct TableImport {
  TableOrigin origin = TableOrigin::kNone;
  std::string path;
  env::PostgresLogin login;
  ImportSource defaults;
};

// Without a mapping file, the proposed mapping is used.
Result<ImportPlan> plan_tables(env::FileSystem& files, const TableImport& import, const std::string& mapping_path);
Status write_proposed_mapping(env::FileSystem& files, const TableImport& import, const std::string& mapping_path);

}  // namespace graft::tools
