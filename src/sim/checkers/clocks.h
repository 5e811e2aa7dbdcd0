#pragma once

#include <map>
#include <set>
#include <vector>

#include "sim/cluster.h"

namespace graft::sim {

// Reads the simulated machines' wall clocks directly, so that checks do not rely on the members' own reports. Times are
// milliseconds since 1970.
class ClockWitness {
 public:
  explicit ClockWitness(SimCluster& cluster) : cluster_(cluster) {}

  // An upper bound on the latest time that a majority of the voters' clocks has ever reached. Call this after every
  // change of membership.
  int64_t reached_ms();
  // The time that a majority of the voters' clocks has reached now. Returns 0 if there is no leader.
  int64_t majority_ms();
  // A lower bound on the times that the members' clocks have shown since `moment` of the simulation.
  int64_t earliest_since_ms(Duration moment);

 private:
  using Voters = std::vector<raft::MemberId>;
  Voters voters_known_to(int machine);

  SimCluster& cluster_;
  std::map<raft::MemberId, std::set<int>> machines_;  // all machines that have ever had each member id
  std::set<Voters> configurations_;                   // the members' sets of voters at the last reached_ms()
  Duration looked_at_{-1}, reached_{0};
};

}  // namespace graft::sim
