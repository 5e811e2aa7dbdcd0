#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

// How far, in time, a majority of the voters is behind the leader in applying. After a change of leadership clients
// wait for the new leader to catch up, so a leader slows down rather than get too far ahead. Raft role.
class ApplyLag {
 public:
  // Members report with Raft's frames, so a report may be a heartbeat and a half old: a smaller lag looks like
  // idleness.
  static constexpr env::Duration kSlowAt = std::chrono::milliseconds(300);
  static constexpr env::Duration kResumeAt = std::chrono::milliseconds(150);

  // Once per tick, on the leader. applied: by each known member, the leader included.
  env::Duration observe(env::Duration now, raft::LogIndex own, const std::map<raft::MemberId, raft::LogIndex>& applied,
                        const std::vector<raft::MemberId>& voters);
  // Applying the entry at index takes this long by itself, which is no reason to slow down.
  void expect(raft::LogIndex index, env::Duration time) { expected_[index] = time; }
  void clear() {
    history_.clear();
    expected_.clear();
  }

 private:
  std::map<raft::LogIndex, env::Duration> expected_;
  std::deque<std::pair<env::Duration, raft::LogIndex>> history_;  // the leader's applied index over time
};

}  // namespace graft::replication
