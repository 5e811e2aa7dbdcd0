#pragma once

#include <vector>

#include "base/result.h"
#include "cypher/query.h"
#include "env/clock.h"
#include "graph/catalog/catalog.h"

namespace graft::server {

// The wait condition of a db.awaitIndex or db.awaitIndexes call.
struct IndexWait {
  std::vector<graph::SchemaTask> tasks;
  env::Duration timeout{0};
};
// Invalid arguments are reported as Cypher errors.
Result<IndexWait> index_wait(const cypher::ServerCall& call, const graph::Catalog& catalog);

}  // namespace graft::server
