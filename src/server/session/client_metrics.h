#pragma once

// Prometheus metrics for client requests and their outcomes. Any role; an update takes a few nanoseconds.

#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <array>

#include "base/error.h"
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
  void failed(ErrorCode code);  // an error was returned to a client

  const prometheus::Collectable& registry() const { return registry_; }

 private:
  prometheus::Registry registry_;
  std::array<prometheus::Histogram*, 4> statements_{};  // by QueryType
  prometheus::Family<prometheus::Counter>& failures_;
};

}  // namespace graft::server
