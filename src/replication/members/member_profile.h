#pragma once

// A member's zone, priority and measured latencies. Members send their profile in each reply to a ping, and compare
// profiles to choose readers, leaders and snapshot sources.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"

namespace graft::replication {

// No log archive is waiting for entries: there is none, or it is failing.
inline constexpr uint64_t kNoArchive = UINT64_MAX;

// A member that has not reported yet has these defaults.
struct MemberProfile {
  std::string zone;
  uint32_t leader_priority = 1;
  std::optional<env::Duration> fsync;        // the Raft log's median fsync latency; nullopt: not measured yet
  bool fsync_is_recent = false;              // false on an idle cluster, whose disks may have recovered since
  std::optional<env::Duration> commit_time;  // QuorumLatency::commit; nullopt: the member hears no majority
  uint64_t erasure = 0;                      // the last erasure that the member has finished (ADR 0031)
  std::string leftovers = {};                // after an erasure: the names of its folders with former files
  uint64_t archived = kNoArchive;     // its log archive has the entries up to this index; meaningful on the leader
  uint64_t spare_bytes = UINT64_MAX;  // how much more it can store before it refuses writes
  bool may_doubt = true;  // false: the member agrees with the leader's state and entries, so any lag is only slowness
  std::vector<uint64_t> stuck = {};  // on the leader: the ids of the members whose logs do not take its entries

  env::Duration recent_fsync() const { return fsync_is_recent ? fsync.value_or(env::Duration(0)) : env::Duration(0); }
};

// The rule for comparing members' latencies. The comparison is relative, so no member counts as slow when all are
// equally slow. `margin` filters out differences that no application would notice.
inline bool is_much_slower(env::Duration time, env::Duration than, env::Duration margin) {
  return time > 3 * than + margin;
}

}  // namespace graft::replication
