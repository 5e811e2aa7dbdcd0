#pragma once

// Checks liveness. One member gets a lasting fault, drawn from the seed. While the fault lasts, a managed write and a
// linearizable read have to succeed through other members, each within a time that follows from links and disks. A
// member whose disk is at fault has to answer a read with the write's bookmark, unless it is stuck in an election.

#include <cstdint>
#include <deque>
#include <string>

#include "sim/client/driver.h"
#include "sim/cluster.h"

namespace graft::sim {

class LivenessChecker {
 public:
  LivenessChecker(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster), random_(seed, 32), driver_(cluster, random_, Driver::Scheme::kDirect) {}

  // Call when all members agree. The fault is never repaired, so this is the last step of a run.
  void start(Duration round_trip, Duration fsync);
  // Call periodically. Reports a request that is overdue.
  bool is_done();

 private:
  bool inject_fault(int victim);  // true: the victim can still reach the leader
  bool victim_cannot_follow();
  void try_next();

  SimCluster& cluster_;
  SimRandom random_;
  Driver driver_;
  std::deque<Transaction> requests_;
  int victim_ = -1;
  std::string fault_ = "no fault";
  Duration limit_{0}, deadline_{0};
};

}  // namespace graft::sim
