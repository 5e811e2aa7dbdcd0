#pragma once

#include "env/posix/sql/connection.h"
#include "tables/source.h"
#include "tools/relational/mapping.h"

namespace graft::tools {

// A database, or a folder of tables. For one thread.
class TableSet {
 public:
  virtual ~TableSet() = default;
  virtual const RelationalSchema& schema() const = 0;
  // Returns the parts of a table, with each column as a property.
  virtual std::vector<ImportSource> sources(const std::string& table) const = 0;
  // Makes a source readable after the mapping has been applied to it. The source may outlive the set.
  virtual Status prepare(const Mapping&, const MappedTable&, ImportSource*) const { return {}; }
};

// The schema and all rows of a database come from one snapshot.
Result<std::unique_ptr<TableSet>> open_sqlite_tables(const std::string& path);
Result<std::unique_ptr<TableSet>> open_postgres_tables(env::PostgresLogin login);

}  // namespace graft::tools
