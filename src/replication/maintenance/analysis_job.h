#pragma once

#include "replication/maintenance/maintenance_job.h"

namespace graft::replication {

// Compares the versions of the members' text analysis libraries. A change is recorded in the replicated state, which
// tells SchemaBuilder to rebuild full-text indexes.
class AnalysisJob final : public MaintenanceJob {
 public:
  explicit AnalysisJob(raft::MemberId self) : self_(self) {}

  Needs needs() const override { return {.time = false}; }
  env::Duration poll(const MaintenanceRound& round) override;

 private:
  const raft::MemberId self_;
};

}  // namespace graft::replication
