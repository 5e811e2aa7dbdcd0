#pragma once

#include <optional>

#include "base/checksum.h"
#include "env/task_runner.h"
#include "replication/commit/lane.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {

// The leader purges dropped databases and snapshots whose time is over, by the time of the cluster. While disk space is
// short it purges dropped databases before their time, oldest first: who drops data may have wanted the room.
// Background role.
class PurgeWatch {
 public:
  PurgeWatch(const Chain& chain, Lane& lane, const StatusBoard& board, const DiskRoom& room, env::RoleHandle background)
      : chain_(chain), lane_(lane), board_(board), room_(room), role_(std::move(background)) {}

  void start();  // once, on any role

 private:
  void look();
  void read_records(const graph::GraphView& view);
  bool room_is_short() const;

  const Chain& chain_;
  Lane& lane_;
  const StatusBoard& board_;
  const DiskRoom& room_;
  env::RoleHandle role_;

  std::optional<Sum128> records_;  // the sum of the system records that the next two are from
  uint64_t next_due_ms_ = UINT64_MAX;
  bool has_dropped_ = false;
  bool in_flight_ = false;
};

}  // namespace graft::replication
