#include "server/admin/activity_history.h"

#include <algorithm>
#include <cmath>

namespace graft::server {
namespace {

constexpr env::Duration kActivityLookInterval = std::chrono::milliseconds(250);

// Estimates a quantile of the observations between two states of a histogram, by interpolating within a bucket.
double quantile_between(const prometheus::ClientMetric::Histogram& before,
                        const prometheus::ClientMetric::Histogram& now, double quantile) {
  const double rank = quantile * static_cast<double>(now.sample_count - before.sample_count);
  double lower = 0, below = 0;
  for (size_t i = 0; i < now.bucket.size() && std::isfinite(now.bucket[i].upper_bound); ++i) {
    const double upper = now.bucket[i].upper_bound;
    const auto count = static_cast<double>(now.bucket[i].cumulative_count - before.bucket[i].cumulative_count);
    if (count >= rank) return std::lerp(lower, upper, (rank - below) / (count - below));
    lower = upper;
    below = count;
  }
  return lower;
}

}  // namespace

void ActivityHistory::start() {
  sources_.role.post_after(kActivityLookInterval, [this] {
    look();
    start();
  });
}

ActivityHistory::Totals ActivityHistory::read_totals() const {
  const replication::MemberMetrics& member = *sources_.member;
  return {sources_.clock.monotonic(), sources_.clock.wall(), sources_.clients->statement_times(),
          sources_.clients->failure_count(),
          member.lane_waits.seconds.Value() + member.apply_waits.seconds.Value() + member.raft_waits.seconds.Value() +
              member.other_waits.seconds.Value()};
}

void ActivityHistory::look() {
  ++looks_;
  for (const replication::WriteWait& wait : sources_.replica.write_waits()) waiting_writes_ += wait.blocked_by ? 1 : 0;
  if (sources_.clock.wall() / kInterval == last_.wall / kInterval) return;
  Totals now = read_totals();
  const ActivitySample sample = sample_until(now);
  last_ = std::move(now);
  looks_ = waiting_writes_ = 0;
  MutexLock lock(mutex_);
  while (!samples_.empty() && samples_.back().time >= sample.time) samples_.pop_back();  // the clock was set back
  if (samples_.size() == kMaxSamples) samples_.pop_front();
  samples_.push_back(sample);
}

ActivitySample ActivityHistory::sample_until(const Totals& now) const {
  const double seconds = std::chrono::duration<double>(now.monotonic - last_.monotonic).count();
  const auto statements = static_cast<double>(now.statements.sample_count - last_.statements.sample_count);
  ActivitySample sample{.time = now.wall - now.wall % kInterval,
                        .statements_per_second = statements / seconds,
                        .errors_per_second = (now.errors - last_.errors) / seconds,
                        .waiting_writes = waiting_writes_ / looks_,
                        .waiting_for_disk = (now.disk_wait_seconds - last_.disk_wait_seconds) / seconds,
                        .memory_bytes = sources_.memory.used()};
  if (statements > 0) {
    sample.mean_ms = 1000 * (now.statements.sample_sum - last_.statements.sample_sum) / statements;
    sample.p99_ms = 1000 * quantile_between(last_.statements, now.statements, 0.99);
  }
  if (sources_.member->disk_needed.Value() > 0)
    sample.disk_free_bytes = static_cast<uint64_t>(sources_.member->disk_free.Value());
  return sample;
}

std::vector<ActivitySample> ActivityHistory::latest(env::Duration span) const {
  const env::Duration from = sources_.clock.wall() - span;
  MutexLock lock(mutex_);
  return {std::ranges::upper_bound(samples_, from, {}, &ActivitySample::time), samples_.end()};
}

}  // namespace graft::server
