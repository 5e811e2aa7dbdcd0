#pragma once

#include "sim/client/driver.h"

namespace graft::sim {

// Detects stale reads. Whenever two members both believe that they lead, the checker writes on the new leader and then
// reads linearizably on the old leader, which must not answer from its old state. A workload's clients rarely produce
// this sequence, because they are still waiting for the old leader.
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
