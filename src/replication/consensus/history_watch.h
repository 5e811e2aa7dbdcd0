#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/clock.h"
#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"

namespace graft::replication {

// The leader drops the expired history of databases that have a time limit and no commit of their own to do it
// (graph/history/time_limit.h). Raft role.
class HistoryWatch {
 public:
  HistoryWatch(const Chain& chain, Lane& lane, const env::Clock& clock, env::RoleHandle raft_role)
      : chain_(chain), lane_(lane), clock_(clock), role_(std::move(raft_role)) {}

  void on_tick(const raft::RaftStatus& status);

 private:
  struct Limited {
    graph::DatabaseNo database;
    uint64_t keep_seconds;
    uint64_t due_us = 0;  // there is nothing to do before
  };
  void read_limits(const storage::VersionRef& version);
  void trim(graph::DatabaseNo database);

  const Chain& chain_;
  Lane& lane_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  std::optional<Sum128> records_;  // the sum of the system records from which limited_ was read
  std::vector<Limited> limited_;
  size_t next_ = 0;  // in limited_, during a round
  env::Duration next_round_{0};
  size_t in_flight_ = 0;
};

}  // namespace graft::replication
