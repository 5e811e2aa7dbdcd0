#pragma once

// Checks that a member's state can be backed up and restored: whole, from an earlier backup and the archived log, and
// one database at a time. The checker runs the code of lgraph_backup on a separate disk without faults.

#include <memory>

#include "backup/archive.h"
#include "sim/cluster.h"

namespace graft::sim {

class RestoreChecker {
 public:
  RestoreChecker(SimCluster& cluster, uint64_t seed);
  ~RestoreChecker();

  // Takes no simulated time.
  void check(const Machine& machine);

 private:
  Status back_up_and_restore(const Machine& machine, const graph::GraphView& original);
  Status restore(const replication::Position& position, const graph::GraphView& original);

  SimCluster& cluster_;
  Disk disk_;
  DiskFaults no_faults_;
  const std::shared_ptr<SimProcess> process_;
  SimFileSystem files_;
  const std::unique_ptr<backup::ObjectStore> store_;
  backup::Repository repository_{*store_};
  uint64_t checks_ = 0;
};

}  // namespace graft::sim
