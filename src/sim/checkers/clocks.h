#pragma once

#include <map>
#include <set>
#include <vector>

#include "sim/cluster.h"

namespace graft::sim {

// What the machines' wall clocks show, taken from the clocks themselves and not from what the members believe. Times
// are milliseconds since 1970.
class ClockWitness {
 public:
  explicit ClockWitness(SimCluster& cluster) : cluster_(cluster) {}

  // The clocks of a majority of the voters have never been later than this. Call it after every change of the members.
  int64_t reached_ms();
  // They are at least so late now. 0 without a leader.
  int64_t majority_ms();
  // No member's clock has been earlier than this since that moment of the simulation.
  int64_t earliest_since_ms(Duration moment);

 private:
  using Voters = std::vector<raft::MemberId>;
  Voters voters_known_to(int machine);

  SimCluster& cluster_;
  std::map<raft::MemberId, std::set<int>> machines_;  // that have ever had the id
  std::set<Voters> configurations_;                   // that the members had at the last look
  Duration looked_at_{-1}, reached_{0};
};

}  // namespace graft::sim
