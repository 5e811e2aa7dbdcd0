#pragma once

// The law of history: only an operator discards a committed entry, and members that report health have the same
// history. Each write of the workload is a node (:Write {n}).

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/cluster.h"

namespace graft::sim {

class KeptCommitsChecker {
 public:
  explicit KeptCommitsChecker(SimCluster& cluster) : cluster_(cluster) {}

  // Notes the writes that each machine has applied, and checks that none of them has gone.
  void sample();
  // The machine starts, and its files say that the log is committed up to `commit`. A crash may have taken the
  // knowledge that later entries are committed, and Raft may then replace those.
  void on_start(int machine, raft::LogIndex commit);
  void on_rollback(int machine) { machines_.erase(machine); }

  // Returns nullopt if every member either has the leader's writes and all that it ever had, or has stopped with a
  // problem that all members list. Without a leader, some member must have stopped in that way.
  std::optional<std::string> disagreement();
  // The machines that have stopped serving.
  std::vector<int> stopped();

 private:
  struct Known {
    std::map<int64_t, raft::LogIndex> writes;  // with an index at which each was applied
    raft::LogIndex sampled = 0;
  };
  std::optional<std::string> disagreement_of(const Machine& machine, const Machine* leader);

  SimCluster& cluster_;
  std::map<int, Known> machines_;
};

}  // namespace graft::sim
