#pragma once

#include <optional>

#include "base/checksum.h"
#include "replication/disk/disk_room.h"
#include "replication/maintenance/maintenance_job.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// Purges dropped databases and snapshots that have expired. A dropped database is purged early only if the disk is
// full, writes have been refused long enough for temporary files to be released, and the purge frees enough space for
// writes to resume.
class PurgeJob final : public MaintenanceJob {
 public:
  PurgeJob(const StatusBoard& board, const DiskRoom& room, const env::Clock& clock)
      : board_(board), room_(room), clock_(clock) {}

  env::Duration poll(const MaintenanceRound& round) override;
  void on_leadership_lost() override { rescue_at_.reset(); }

 private:
  void read_records(const graph::GraphView& view);
  std::vector<graph::DatabaseNo> choose_for_room(const storage::VersionRef& version);

  const StatusBoard& board_;
  const DiskRoom& room_;
  const env::Clock& clock_;

  std::optional<Sum128> records_;  // the checksum of the system records from which the next two fields were computed
  uint64_t next_due_ms_ = UINT64_MAX;
  bool has_dropped_ = false;
  std::optional<env::Duration> rescue_at_;  // when to purge early, if writes are still refused
};

}  // namespace graft::replication
