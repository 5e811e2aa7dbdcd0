#pragma once

#include "server/statement/statement.h"

namespace graft::server {

// Frees, on a worker, the projections that nobody may use any more. Call periodically.
inline void sweep_projections(const SharedServices& services) {
  if (!cypher::gds::has_projections(*services.projections)) return;
  services.worker.post([projections = services.projections, &replica = services.replica] {
    cypher::gds::drop_orphans(*projections, [&]() -> std::optional<graph::GraphView> {
      const replication::ReadVersion applied = replica.applied();
      if (!applied.version) return std::nullopt;
      return graph::GraphView(applied.version);
    });
  });
}

}  // namespace graft::server
