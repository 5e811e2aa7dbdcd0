#pragma once

#include "sim/client/driver.h"

namespace graft::sim {

// Whenever two members take themselves for the leader, writes on the newer one and then reads linearizably on the older
// one, which must not answer from its old state. A workload's clients rarely do that: they are waiting for the old one.
class DeposedLeaderChecker {
 public:
  DeposedLeaderChecker(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster), random_(seed, 9), driver_(cluster, random_, Driver::Scheme::kDirect) {}

  void sample();
  bool is_busy() const { return busy_; }

 private:
  void read(const std::string& host, raft::LogIndex written);

  SimCluster& cluster_;
  SimRandom random_;
  Driver driver_;
  bool busy_ = false;
};

}  // namespace graft::sim
