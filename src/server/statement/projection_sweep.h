#pragma once

#include "server/statement/statement.h"

namespace graft::server {

// Frees library state that is no longer reachable, such as orphaned graph projections, on a worker. Call periodically.
inline void sweep_projections(const SharedServices& services) {
  if (services.registry == nullptr) return;
  for (const cypher::Library& library : services.registry->libraries()) {
    if (library.state == nullptr || library.state->empty()) continue;
    services.worker.post([state = library.state, &replica = services.replica] {
      state->drop_orphans([&]() -> std::optional<graph::GraphView> {
        const replication::ReadVersion applied = replica.applied();
        if (!applied.version) return std::nullopt;
        return graph::GraphView(applied.version);
      });
    });
  }
}

}  // namespace graft::server
