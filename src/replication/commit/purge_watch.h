#pragma once

#include <optional>

#include "base/checksum.h"
#include "env/task_runner.h"
#include "replication/commit/lane.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {

// On the leader, purges dropped databases and snapshots that have expired according to the cluster's time. A dropped
// database is purged early only if the disk is full, writes have been refused long enough for temporary files to be
// released, and the purge frees enough space for writes to resume. Runs on the background role.
class PurgeWatch {
 public:
  PurgeWatch(const Chain& chain, Lane& lane, const StatusBoard& board, const DiskRoom& room, const env::Clock& clock,
             env::RoleHandle background)
      : chain_(chain), lane_(lane), board_(board), room_(room), clock_(clock), role_(std::move(background)) {}

  void start();  // once, on any role

 private:
  void look();
  void read_records(const graph::GraphView& view);
  std::vector<graph::DatabaseNo> choose_for_room();

  const Chain& chain_;
  Lane& lane_;
  const StatusBoard& board_;
  const DiskRoom& room_;
  const env::Clock& clock_;
  env::RoleHandle role_;

  std::optional<Sum128> records_;  // the checksum of the system records from which the next two fields were computed
  uint64_t next_due_ms_ = UINT64_MAX;
  bool has_dropped_ = false;
  std::optional<env::Duration> rescue_at_;  // when to purge early, if writes are still refused
  bool in_flight_ = false;
};

}  // namespace graft::replication
