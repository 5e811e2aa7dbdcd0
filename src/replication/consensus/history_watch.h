#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/clock.h"
#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"

namespace graft::replication {

// On the leader, trims the expired history of idle databases (graph/history/time_limit.h). A busy database trims its
// history in its own commits. Runs on the raft role.
class HistoryWatch {
 public:
  HistoryWatch(const Chain& chain, Lane& lane, const env::Clock& clock, env::RoleHandle raft_role)
      : chain_(chain), lane_(lane), clock_(clock), role_(std::move(raft_role)) {}

  void on_tick(const raft::RaftStatus& status);

 private:
  struct Limited {
    graph::DatabaseNo database;
    uint64_t keep_seconds;
    uint64_t due_us = 0;  // no trimming is needed before this time
  };
  void read_limits(const storage::VersionRef& version);
  void trim(graph::DatabaseNo database);

  const Chain& chain_;
  Lane& lane_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  std::optional<Sum128> records_;  // the checksum of the system records from which limited_ was read
  std::vector<Limited> limited_;
  size_t next_ = 0;  // the index in limited_ at which the current round resumes
  env::Duration next_round_{0};
  size_t in_flight_ = 0;
};

}  // namespace graft::replication
