#pragma once

// Decides whether logical replication can keep a table equal to its import, without harm to the source.

#include "tools/follow/catalog.h"
#include "tools/relational/mapping.h"

namespace graft::tools::follow {

Status check_link(const RelationalSchema& schema, const Mapping& mapping, const MappedTable& mapped,
                  const ForeignKey& key);
// Returns the columns by which the stream identifies a row. An error has the cause and the remedy. It is
// kUnavailable if migrations pass through such a state.
Result<ColumnNames> check_followed_table(const Catalog& catalog, const Mapping& mapping, const MappedTable& mapped);

}  // namespace graft::tools::follow
