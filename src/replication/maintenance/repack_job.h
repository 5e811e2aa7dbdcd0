#pragma once

#include <optional>
#include <vector>

#include "env/role_handle.h"
#include "graph/read/stored_format.h"
#include "replication/commit/lane.h"
#include "replication/maintenance/maintenance_job.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// Submits the slices of the repackings that users have ordered (graph/write/repack.h), for one database at a time.
class RepackJob final : public MaintenanceJob {
 public:
  RepackJob(Lane& lane, const StatusBoard& board, const env::Clock& clock, env::RoleHandle background)
      : lane_(lane), board_(board), clock_(clock), role_(std::move(background)) {}

  Needs needs() const override { return {.format = graph::kFormatWithCompactTexts, .time = false}; }
  env::Duration poll(const MaintenanceRound& round) override;

 private:
  class SliceJob;

  bool members_have_room() const;
  void submit(graph::DatabaseNo database);

  Lane& lane_;
  const StatusBoard& board_;
  const env::Clock& clock_;
  const env::RoleHandle role_;
  std::optional<Sum128> records_;  // the checksum of the system records from which databases_ was read
  std::vector<graph::DatabaseNo> databases_;
  bool is_slicing_ = false;  // a slice is on its way, or its successor is scheduled
};

}  // namespace graft::replication
