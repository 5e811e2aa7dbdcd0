#pragma once

#include <optional>
#include <vector>

#include "replication/commit/stepped/slice_driver.h"
#include "replication/maintenance/maintenance_job.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// Starts the repackings that users have ordered (graph/write/maintenance/repack.h), for one database at a time.
class RepackJob final : public MaintenanceJob {
 public:
  RepackJob(SliceDriver& slices, const StatusBoard& board) : slices_(slices), board_(board) {}

  Needs needs() const override { return {.time = false}; }
  env::Duration poll(const MaintenanceRound& round) override;

 private:
  SliceDriver& slices_;
  const StatusBoard& board_;
  std::optional<Sum128> records_;  // the checksum of the system records from which databases_ was read
  std::vector<graph::DatabaseNo> databases_;
};

}  // namespace graft::replication
