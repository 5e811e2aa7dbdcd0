#include "replication/members/latency_meter.h"

#include <algorithm>

#include "base/check.h"

namespace graft::replication {
namespace {

constexpr env::Duration kFsyncIsRecent = std::chrono::seconds(10);
// An fsync that has not returned after this time is reported with its age.
constexpr env::Duration kFsyncHangs = std::chrono::seconds(1);

}  // namespace

env::Duration time_of_quickest(Durations times, size_t count) {
  if (times.empty() || count == 0) return env::Duration(0);
  std::ranges::sort(times);
  return times[std::min(count, times.size()) - 1];
}

void LatencyMeter::begin_fsync() {
  MutexLock lock(mutex_);
  fsync_begun_ = clock_.monotonic();
}

void LatencyMeter::end_fsync(int count) {
  MutexLock lock(mutex_);
  GRAFT_CHECK(fsync_begun_.has_value());
  fsync_ended_ = clock_.monotonic();
  const env::Duration each = (fsync_ended_ - fsync_begun_.value_or(fsync_ended_)) / count;
  fsync_begun_.reset();
  for (int i = 0; i < count; ++i) fsync_.add(each);
}

void LatencyMeter::set_round_trip(raft::MemberId id, const LatencyEstimate& estimate) {
  MutexLock lock(mutex_);
  round_trips_[id] = estimate;
}

// Only the quickest majority counts, so that one far member does not delay the failover of two near ones.
void LatencyMeter::update_quorum(std::span<const Voter> others, size_t needed, raft::MemberId leader,
                                 env::Duration now) {
  MemberProfile own;
  describe(now, &own);
  Durations round_trips, fsyncs, commits;
  MutexLock lock(mutex_);
  for (const Voter& other : others) {
    const LatencyEstimate& link = round_trips_[other.id];
    round_trips.push_back(link.high());
    // Ignore a hanging disk: timeouts should detect that fault instead of adapting to it.
    const env::Duration fsync = other.profile->fsync.value_or(env::Duration(0));
    if (fsync < LatencyEstimate::kLongest) fsyncs.push_back(fsync);
    commits.push_back(link.typical() + other.profile->recent_fsync());
  }
  quorum_.round_trip = std::max(time_of_quickest(round_trips, needed), round_trips_[leader].high());
  quorum_.fsync = std::max(time_of_quickest(fsyncs, needed), fsync_.high());
  quorum_.commit = std::max(time_of_quickest(commits, needed), own.recent_fsync());
  has_quorum_ = others.size() >= needed;
}

LatencyEstimate LatencyMeter::round_trip(raft::MemberId id) const {
  MutexLock lock(mutex_);
  const auto found = round_trips_.find(id);
  return found == round_trips_.end() ? LatencyEstimate() : found->second;
}

QuorumLatency LatencyMeter::quorum() const {
  MutexLock lock(mutex_);
  return quorum_;
}

void LatencyMeter::describe(env::Duration now, MemberProfile* profile) const {
  MutexLock lock(mutex_);
  if (fsync_.is_known()) profile->fsync = fsync_.typical();
  if (fsync_begun_ && now - *fsync_begun_ > std::max(kFsyncHangs, 3 * fsync_.high()))
    profile->fsync = std::min(now - *fsync_begun_, LatencyEstimate::kLongest);
  profile->fsync_is_recent = fsync_begun_ || now - fsync_ended_ < kFsyncIsRecent;
  if (has_quorum_) profile->commit_time = quorum_.commit;
}

}  // namespace graft::replication
