#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "replication/commit/lane.h"
#include "replication/maintenance/maintenance_job.h"

namespace graft::replication {

// Trims the expired history of idle databases (graph/history/time_limit.h). A busy database trims its history in its
// own commits.
class HistoryTrimJob final : public MaintenanceJob {
 public:
  explicit HistoryTrimJob(const Lane& lane) : lane_(lane) {}

  env::Duration poll(const MaintenanceRound& round) override;

 private:
  struct Limited {
    graph::DatabaseNo database;
    uint64_t keep_seconds;
    uint64_t due_us = 0;  // no trimming is needed before this time
  };
  void read_limits(const storage::VersionRef& version);

  const Lane& lane_;
  std::optional<Sum128> records_;  // the checksum of the system records from which limited_ was read
  std::vector<Limited> limited_;
  size_t next_ = 0;  // the index in limited_ at which the current round resumes
};

}  // namespace graft::replication
