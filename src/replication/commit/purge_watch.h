#pragma once

#include <optional>

#include "base/checksum.h"
#include "env/task_runner.h"
#include "replication/commit/lane.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {

// The leader purges dropped databases and snapshots whose time is over, by the time of the cluster. A dropped database
// goes earlier only to rescue a full disk: writes have been refused for long enough that temporary files have given
// way, and the purge frees enough for writes to resume. Background role.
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

  std::optional<Sum128> records_;  // the sum of the system records that the next two are from
  uint64_t next_due_ms_ = UINT64_MAX;
  bool has_dropped_ = false;
  std::optional<env::Duration> rescue_at_;  // if writes are still refused then
  bool in_flight_ = false;
};

}  // namespace graft::replication
