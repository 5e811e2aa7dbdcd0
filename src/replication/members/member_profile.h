#pragma once

// Where a member stands and how fast it is. Members send their profile with each pong, and compare profiles to choose
// readers, leaders and the sources of snapshots.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "env/clock.h"

namespace graft::replication {

// An older program sends no profile, and has these defaults.
struct MemberProfile {
  std::string zone;
  uint32_t leader_priority = 1;
  std::optional<env::Duration> fsync;        // typical, of the Raft log; nullopt: not measured yet
  bool fsync_is_recent = false;              // false on an idle cluster, whose disks may have recovered since
  std::optional<env::Duration> commit_time;  // QuorumLatency::commit; nullopt: the member hears no majority
  uint64_t erasure = 0;                      // the last one that the member has finished (graph/write/erasures.h)

  env::Duration recent_fsync() const { return fsync_is_recent ? fsync.value_or(env::Duration(0)) : env::Duration(0); }
};

// The one rule for comparing members. It is relative, so that no member counts as slow when all are. The margin keeps
// differences that no application would notice from moving anything.
inline bool is_much_slower(env::Duration time, env::Duration than, env::Duration margin) {
  return time > 3 * than + margin;
}

}  // namespace graft::replication
