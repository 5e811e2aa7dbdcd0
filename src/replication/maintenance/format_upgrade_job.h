#pragma once

#include <vector>

#include "replication/maintenance/maintenance_job.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// Whether a leader is about to raise the cluster's format, as far as this member can tell. `newest` is the newest
// format that this program reads.
bool is_format_upgrade_due(const ClusterView& cluster, const std::vector<PeerProgram>& peers, FormatVersion newest);

// Raises the format that the cluster writes as soon as the programs of all members read a newer one (members/format.h),
// unless the format is held.
class FormatUpgradeJob final : public MaintenanceJob {
 public:
  FormatUpgradeJob(raft::MemberId self, FormatVersion newest, const StatusBoard& board)
      : self_(self), newest_(newest), board_(board) {}

  Needs needs() const override { return {.format = kOldestFormat, .time = false}; }
  env::Duration poll(const MaintenanceRound& round) override;

 private:
  const raft::MemberId self_;
  const FormatVersion newest_;
  const StatusBoard& board_;
};

}  // namespace graft::replication
