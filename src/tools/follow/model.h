#pragma once

// A mapping whose tables have been found fit for following.

#include <set>

#include "tools/follow/catalog.h"
#include "tools/relational/mapping_choice.h"
#include "tools/relational/sql_rows.h"

namespace graft::tools::follow {

using Places = std::vector<size_t>;  // in FollowedTable::columns

struct FollowedColumn {
  RelationalColumn source;
  std::string property;  // empty for the ends of a join table
};

// A foreign key, or an end of a join table.
struct Link {
  std::string type;
  bool reverse = false;
  size_t parent = 0;  // in Model::tables
  Places columns, parent_columns;
};

struct FollowedTable {
  MappedTable mapped;
  std::string oid;
  // The first columns are the identity, by which the stream names a row. For a join table, they are its two ends.
  std::vector<FollowedColumn> columns;
  Places identity;
  Places key;         // of the uniqueness constraint; usually the identity
  Places other_keys;  // the columns outside the identity that are in the key, or that a link refers to
  std::vector<Link> links;
  SqlQuery query;  // reads the columns

  bool is_join() const { return mapped.is_join_table; }
};

struct Model {
  Catalog catalog;
  Mapping mapping;
  std::vector<FollowedTable> tables;  // join tables come last
  std::vector<std::string> warnings;
};

struct Position;

// Extends the position's mapping, unless a mapping is given. Once tables are in the graph, a further table that is
// unfit only causes a warning. With `resync`, a join table that cannot keep its form is guessed anew. kUnavailable: a
// migration seems to be under way.
Result<Model> make_model(const Catalog& catalog, MappingOptions options, const Position& position, bool resync);

}  // namespace graft::tools::follow
