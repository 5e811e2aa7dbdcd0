#pragma once

#include <map>
#include <string>

#include "graph/write/transaction.h"
#include "sim/cluster.h"

namespace graft::sim {

// Checks that all replicas have equal state sums at equal log index, across restarts, and that no extent of their page
// files is lost or freed too soon.
class ReplicaChecker {
 public:
  explicit ReplicaChecker(SimCluster& cluster) : cluster_(cluster) {}

  // Checks what a running replica has applied. Calls inspect with some of the versions.
  using Inspect = std::function<void(const graph::GraphView&, const std::string& where)>;
  void sample(const Inspect& inspect);

  // At the end: compares what each replica's pages hold with the sums that it carries. Returns the sums of the last
  // one. damaged: a read met damage that had gone unnoticed; that member is going to heal, so check all of them again.
  graph::StateSums check_pages(raft::LogIndex* index, bool* damaged);

 private:
  struct Seen {
    graph::StateSums sums;
    std::string host;
  };
  void compare(const std::string& host, const replication::Position& position, const graph::StateSums& sums);
  void check_extents(const std::string& host, const storage::VersionRef& version);

  SimCluster& cluster_;
  uint64_t samples_ = 0;
  std::map<std::pair<uint64_t, raft::LogIndex>, Seen> seen_;  // (epoch, log index)
  std::map<int, raft::LogIndex> inspected_;
};

}  // namespace graft::sim
