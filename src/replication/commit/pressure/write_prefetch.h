#pragma once

// Keeps the disk reads of writes away from the lane and the apply role, which all databases share (ADR 0034). Nothing
// here changes a state, so a failure only costs time.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/pressure/warm_writes.h"
#include "replication/commit/write_limits.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

class WritePrefetch {
 public:
  struct Services {
    const Chain& chain;
    const StatusBoard& board;
    const PeerDirectory& directory;
    WarmWrites& warm_writes;
    env::RoleHandle raft, worker, prefetch;
  };
  WritePrefetch(const ColdWriteLimits& limits, Services services) : limits_(limits), services_(std::move(services)) {}

  // ---- the leader
  bool is_store_cold() const { return services_.chain.store()->is_cold(); }
  // Whether a write in this database is likely to wait for the disk. Call once for each write. Any role.
  bool expects_faults(graph::DatabaseNo database) const {
    return is_store_cold() && !services_.warm_writes.count(database, limits_.writes_until_warm);
  }
  // Reads the pages of a change set that is about to be committed. If they are many, a majority of the voters reads
  // them too. Call on a worker. `done` runs on a worker, and has to keep the change set alive. `gives_up` runs on any
  // role.
  void before_commit(graph::DatabaseNo database, std::string_view change_set, const std::function<bool()>& gives_up,
                     const std::function<void()>& done) const;

  // ---- followers
  void answer(std::string request, Respond respond) const;  // CallKind::kPrefetch
  // Reads the pages of committed entries. `done` runs on the prefetch role.
  void before_replay(std::shared_ptr<const std::vector<raft::LogEntry>> entries, std::function<void()> done) const;

 private:
  class Announcement;
  uint64_t fetch(graph::DatabaseNo database, std::string_view changes) const;

  const ColdWriteLimits limits_;
  const Services services_;
};

}  // namespace graft::replication
