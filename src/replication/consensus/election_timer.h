#pragma once

// Stretches the election timeout to fit the measured latencies. The Raft core counts a fixed number of ticks, so this
// class decides which ticks count. Raft role.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "raft/raft_node.h"
#include "replication/members/latency.h"

namespace graft::replication {

class ElectionTimer {
 public:
  explicit ElectionTimer(env::Duration configured) : configured_(configured) {}

  // Call whenever term, role or leader changes.
  void on_state(raft::Term term, raft::MemberId leader) {
    const bool new_term = std::exchange(term_, term) != term;
    if (leader != 0) elections_ = 0;
    else if (new_term) elections_ = std::min(elections_ + 1, kFreeElections + kMaxDoublings);
  }

  // The minimum election timeout; the Raft core picks a random timeout of up to twice this value. Heartbeats and
  // pre-votes do not wait for the disk, so fsync latency counts only during an election. Exponential back-off after
  // failed elections compensates for estimates that are too low.
  env::Duration timeout(const QuorumLatency& latency) const {
    if (elections_ == 0) return configured_ + latency.retransmission();
    return configured_ * (1 << std::max(0, elections_ - kFreeElections)) + latency.election();
  }

  bool tick_counts(const QuorumLatency& latency) {
    const env::Duration stretched = timeout(latency);
    credit_ = std::min(credit_, stretched) + configured_;
    if (credit_ < stretched) return false;
    credit_ -= stretched;
    return true;
  }

 private:
  static constexpr int kFreeElections = 2;  // elections without back-off, since a split vote can be chance
  static constexpr int kMaxDoublings = 4;

  const env::Duration configured_;
  raft::Term term_ = 0;
  int elections_ = 0;  // terms that have begun since this member last had a leader
  env::Duration credit_{0};
};

}  // namespace graft::replication
