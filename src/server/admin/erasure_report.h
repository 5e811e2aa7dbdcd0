#pragma once

#include <vector>

#include "graph/read/view.h"
#include "replication/members/status_board.h"

namespace graft::server {

// The places that may hold values from before the last erasure in the view's database (docs/secure/erasure.md). The
// columns are place, name, erased and remedy. There are no rows before the database's first erasure.
std::vector<std::vector<graph::Value>> erasure_report(const graph::GraphView& view,
                                                      const replication::ReplicaStatus& status);

}  // namespace graft::server
