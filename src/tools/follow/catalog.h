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
  bool hides_identity = false;    // the identity has a generated column that the publication lacks
  ColumnNames columns, identity;  // those that are not generated, in order; those whose old values the stream has
};

struct ColumnVersion {
  std::string name;  // empty if the column has been dropped
  // The id, then "(0)" for a decimal without a fraction, which becomes an integer, or "(long)" for one that may become
  // text. After a colon follows a hash of the enums and composite types on which the values depend.
  std::string type;
  std::string generated;
  std::string xmin;  // also reveals a change that leaves the definition as it was, such as ALTER COLUMN ... USING

  std::string_view hash_of_types() const { return std::string_view(type).substr(type.find(':') + 1); }
};

// Many changes of the schema alter rows without sending them. Two versions of a table tell whether that has happened.
struct TableVersion {
  std::vector<ColumnVersion> columns;      // by their numbers, which PostgreSQL never reuses
  std::map<uint32_t, std::string> leaves;  // each with a value that changes when it is published or attached anew
  std::string files;                       // changes when the table is rewritten
  std::string stamp;                       // any change calls for a comparison; empty if the version is unknown

  bool may_have_rewritten(const TableVersion& old, size_t column) const {
    // The values of a new column's enum may have been renamed after the stream's rows were written.
    if (column >= old.columns.size()) return files != old.files || !columns[column].type.ends_with(':');
    const ColumnVersion &now = columns[column], &then = old.columns[column];
    // Release 0.8.0 stored no "(0)", so another type counts only together with a change of the definition.
    return now.hash_of_types() != then.hash_of_types() ||
           (now.xmin != then.xmin && (now.type != then.type || files != old.files));
  }
};

struct ReplicatedTable {
  std::string sql_name;
  TableVersion version;
  std::vector<Leaf> leaves;
  bool has_row_security = false;
  // New partitions inherit a primary key as their replica identity, so publishing the root cannot harm them.
  bool publishes_root = false;
  ColumnNames readable;
  ColumnNames prefilled;          // were added with a default, which the stream lacks for the older rows
  ColumnNames partition_columns;  // of all levels
};

// For each table's object id, a value that changes with anything that read_catalog() reads about the table.
using Fingerprints = std::map<std::string, std::string>;

struct Catalog {
  RelationalSchema schema;
  std::map<std::string, ReplicatedTable> tables;   // by object id; without views
  std::map<std::string, std::string> schema_oids;  // by name
  Fingerprints fingerprints;
  std::string publication;
  std::string user;  // quoted for SQL
  bool has_publication = false;
  bool can_publish_generated = false;  // since PostgreSQL 18
  size_t money_scale = 2;
};

// Whether a result of txid_current_snapshot() includes these committed transactions.
bool sees_all(const std::string& snapshot, const std::vector<uint32_t>& xids);
// Returns a value that is far cheaper than the fingerprints, and changes with the set of tables, partitions,
// constraints and enum values. First waits until the transactions `xids` are visible, because PostgreSQL can stream a
// commit earlier.
Result<std::string> read_catalog_stamp(env::SqlConnection& connection, const std::vector<uint32_t>& xids);
Result<Fingerprints> read_fingerprints(env::SqlConnection& connection, const std::string& publication);
// The connection must be in a snapshot.
Result<Catalog> read_catalog(env::SqlConnection& connection, const std::string& publication);

}  // namespace graft::tools::follow
