#pragma once

#include <map>
#include <optional>
#include <span>

#include <absl/container/inlined_vector.h>

#include "base/mutex.h"
#include "raft/raft_node.h"
#include "replication/members/latency.h"
#include "replication/members/member_profile.h"

namespace graft::replication {

using Durations = absl::InlinedVector<env::Duration, 8>;
// The `count`-th smallest time, or the largest if there are fewer.
env::Duration time_of_quickest(Durations times, size_t count);

// Keeps this member's measurements of its disk and its links, and derives the latencies of a quorum. Thread-safe.
class LatencyMeter {
 public:
  struct Voter {
    raft::MemberId id;
    const MemberProfile* profile;
  };

  explicit LatencyMeter(const env::Clock& clock) : clock_(clock) {}

  // Around each durable write of the log role, which consists of `count` fsyncs.
  void begin_fsync();
  void end_fsync(int count);
  void set_round_trip(raft::MemberId id, const LatencyEstimate& estimate);
  // `others` are the other voters that are present. A majority needs `needed` of them.
  void update_quorum(std::span<const Voter> others, size_t needed, raft::MemberId leader, env::Duration now);

  LatencyEstimate round_trip(raft::MemberId id) const;
  QuorumLatency quorum() const;  // as of the last update
  // Sets the profile's fsync and commit times.
  void describe(env::Duration now, MemberProfile* profile) const;

 private:
  const env::Clock& clock_;
  mutable Mutex mutex_;
  LatencyEstimate fsync_ ABSL_GUARDED_BY(mutex_);
  std::optional<env::Duration> fsync_begun_ ABSL_GUARDED_BY(mutex_);
  env::Duration fsync_ended_ ABSL_GUARDED_BY(mutex_){0};
  std::map<raft::MemberId, LatencyEstimate> round_trips_ ABSL_GUARDED_BY(mutex_);
  QuorumLatency quorum_ ABSL_GUARDED_BY(mutex_);
  bool has_quorum_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
