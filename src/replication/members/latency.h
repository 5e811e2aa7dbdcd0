#pragma once

// Measured round-trip and fsync times, from which a member derives its timeouts. A timeout only decides when to retry,
// elect or reroute, so a wrong estimate costs time but breaks no guarantee
// (docs/internals/adr/0029-measured-timeouts.md).

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

#include "env/clock.h"

namespace graft::replication {

// Summarises the latest samples of one latency. All values are zero before the first sample.
class LatencyEstimate {
 public:
  // Samples are capped at this value, which bounds every derived timeout.
  static constexpr env::Duration kLongest = std::chrono::seconds(5);

  void add(env::Duration sample) {
    sample = std::clamp(sample, env::Duration(0), kLongest);
    // A single stall, such as a paused process, raises the peak only a little. Repeated stalls raise it quickly.
    peak_ = std::max(std::min(sample, 2 * peak_ + kFirstRise), peak_ - peak_ / 16);
    samples_[next_] = sample;
    next_ = (next_ + 1) % samples_.size();
    count_ = std::min(count_ + 1, samples_.size());
    auto sorted = samples_;
    std::sort(sorted.begin(), sorted.end(), std::greater());  // unused places are zero, and come last
    least_ = sorted[count_ - 1];
    typical_ = sorted[count_ / 2];
  }

  bool is_known() const { return count_ != 0; }
  env::Duration least() const { return least_; }
  env::Duration typical() const { return typical_; }                // the median, for comparing members
  env::Duration high() const { return std::max(peak_, typical_); }  // a decaying maximum, for timeouts

 private:
  static constexpr env::Duration kFirstRise = std::chrono::milliseconds(100);

  std::array<env::Duration, 7> samples_{};
  size_t count_ = 0, next_ = 0;
  env::Duration least_{0}, typical_{0}, peak_{0};
};

// The latencies that one member has to expect when it needs a majority of the voters, or the leader.
struct QuorumLatency {
  env::Duration round_trip{0};  // a high estimate
  env::Duration fsync{0};       // a high estimate
  env::Duration commit{0};      // the typical time of a commit, if this member led

  // The time for a request to reach the leader and commit, including the wait for an fsync already in progress.
  env::Duration request() const { return 2 * round_trip + 2 * fsync; }
  // Work that has made no step for this long hangs. A handover away from one hanging disk takes less time.
  env::Duration standstill() const { return std::chrono::seconds(5) + request(); }
  // A pre-vote, a vote that candidate and voter each store with three fsyncs, and the new leader's first commit.
  env::Duration election() const { return 4 * round_trip + 8 * fsync; }
  // The silence that a lost and retransmitted heartbeat causes.
  env::Duration retransmission() const { return 3 * round_trip; }
  // From a leader's last heartbeat to its successor's first commit, beyond the configured election timeout.
  env::Duration failover() const { return 2 * retransmission() + election(); }
};

}  // namespace graft::replication
