#pragma once

// Prometheus metrics for client requests and their outcomes. Any role; an update takes a few nanoseconds.

#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <array>
#include <unordered_map>

#include "base/error.h"
#include "base/mutex.h"
#include "cypher/query.h"
#include "env/clock.h"

namespace graft::server {

class ClientMetrics {
 public:
  ClientMetrics();

  // took: until the first rows of a read, or the end of a write.
  void answered(cypher::QueryType type, env::Duration took) {
    statements_[static_cast<size_t>(type)]->Observe(std::chrono::duration<double>(took).count());
  }
  // By number, not by name: metrics need no login.
  void answered_in(graph::DatabaseNo database);
  void forwarded();             // a statement or transaction went on to the leader
  void failed(ErrorCode code);  // an error was returned to a client

  prometheus::ClientMetric::Histogram statement_times() const;  // of all kinds together
  double failure_count() const;
  const prometheus::Collectable& registry() const { return registry_; }

 private:
  prometheus::Registry registry_;
  std::array<prometheus::Histogram*, 4> statements_{};  // by QueryType
  prometheus::Family<prometheus::Counter>& failures_;
  prometheus::Family<prometheus::Counter>& by_database_;
  prometheus::Counter& forwarded_;
  Mutex mutex_;
  std::unordered_map<graph::DatabaseNo, prometheus::Counter*> databases_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
