#pragma once

// The parts of PostgreSQL's catalog that matter for logical replication.

#include <map>

#include "env/posix/sql/connection.h"
#include "tools/relational/schema.h"

namespace graft::tools::follow {

// A table without partitions, or a leaf partition.
struct Leaf {
  uint32_t oid = 0;
  std::string sql_name;
  bool logged = false, published = false, may_publish = false;
  ColumnNames identity;  // the columns whose old values the stream has
};

struct ReplicatedTable {
  std::string sql_name;
  std::vector<Leaf> leaves;
  bool has_row_security = false;
  // New partitions inherit a primary key as their replica identity, so publishing the root cannot harm them.
  bool publishes_root = false;
  ColumnNames readable;
  ColumnNames partition_columns;  // of all levels
};

// Many changes of the schema alter rows without sending them, so the catalog is polled.
struct Fingerprint {
  std::string of_rows;    // changes whenever the stream may have missed a change of the table
  std::string of_access;  // changes whenever the table may have become fit or unfit for following
  bool operator==(const Fingerprint&) const = default;
};
using Fingerprints = std::map<std::string, Fingerprint>;  // by the tables' object ids

struct Catalog {
  RelationalSchema schema;
  std::map<std::string, ReplicatedTable> tables;   // by object id; without views
  std::map<std::string, std::string> schema_oids;  // by name
  Fingerprints fingerprints;
  std::string publication;
  std::string user;  // quoted for SQL
  bool has_publication = false;
  size_t money_scale = 2;
};

// Returns a value that is far cheaper than the fingerprints, and changes with the set of tables, partitions,
// constraints and enum values. First waits until the transactions `xids` are visible, because PostgreSQL can stream a
// commit earlier.
Result<std::string> read_catalog_stamp(env::SqlConnection& connection, const std::vector<uint32_t>& xids);
Result<Fingerprints> read_fingerprints(env::SqlConnection& connection, const std::string& publication);
Result<Catalog> read_catalog(env::SqlConnection& connection, const std::string& publication);

}  // namespace graft::tools::follow
