#pragma once

#include <memory>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// The rows of algo.pagerank: each node, and its rank as a probability.
std::unique_ptr<ProcedureRows> page_rank_of_all(QueryContext& query, int64_t iterations);

}  // namespace graft::cypher
