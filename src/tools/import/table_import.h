#pragma once

// The commands for --from with a relational database or a folder of tables. They print the mapping.

#include "env/posix/sql/connection.h"
#include "tools/import/plan.h"
#include "tools/relational/mapping_choice.h"

namespace graft::tools {

enum class TableOrigin : uint8_t { kNone, kSqlite, kPostgres, kFolder };
TableOrigin find_table_origin(env::FileSystem& files, const std::string& from);

struct TableImport {
  TableOrigin origin = TableOrigin::kNone;
  std::string path;
  env::PostgresLogin login;
  ImportSource defaults;
  MappingOptions mapping;
  std::string command;  // the user's, for a shell
};

// Rewrites the URIs of SQLAlchemy and Prisma for libpq. Prisma's parameter `schema` selects that schema.
void adapt_postgres_uri(TableImport* import);

// `mapping_path` names the given mapping in errors.
Result<ImportPlan> plan_tables(env::FileSystem& files, const TableImport& import, const std::string& mapping_path);
Status write_proposed_mapping(env::FileSystem& files, const TableImport& import, const std::string& mapping_path);

}  // namespace graft::tools
