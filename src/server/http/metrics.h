#pragma once

// The /metrics response: running counters (MemberMetrics, ClientMetrics) and values sampled on request.

#include <functional>
#include <memory>
#include <string>

#include "cypher/query.h"
#include "cypher/runtime/spill_space.h"
#include "replication/replica.h"
#include "server/admin/certificate_watch.h"
#include "server/statement/client_metrics.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

struct MetricSources {
  const replication::Replica& replica;
  const cypher::QueryEngine& engine;
  const replication::MemoryBudget& memory;
  const TransactionRegistry& transactions;
  std::shared_ptr<const replication::MemberMetrics> member;
  std::shared_ptr<const ClientMetrics> clients;
  std::function<size_t()> bolt_connections;
  const CertificateWatch& certificates;
  const cypher::SpillSpace& spill;
  const replication::Quarantine& quarantine;
  const env::Clock& clock;
  env::Duration started = clock.wall();
};

// In Prometheus' text form, version 0.0.4. Io role.
std::string metrics_text(const MetricSources& sources);

}  // namespace graft::server
