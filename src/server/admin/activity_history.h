#pragma once

// The last hour of one member's load, for the charts of the browser page. The samples are kept only in memory.

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "replication/replica.h"
#include "server/statement/client_metrics.h"

namespace graft::server {

// Rates and averages cover the time since the previous sample.
struct ActivitySample {
  env::Duration time{0};  // wall clock; a multiple of the interval, so that the members' samples line up
  double statements_per_second = 0, errors_per_second = 0;
  std::optional<double> mean_ms, p99_ms;  // nullopt: no statement was answered
  double waiting_writes = 0;              // the average number of writes that waited for other writes
  double waiting_for_disk = 0;            // the average number of threads that waited for a page
  uint64_t memory_bytes = 0;
  std::optional<uint64_t> disk_free_bytes;  // nullopt: not measured yet
};

class ActivityHistory {
 public:
  static constexpr env::Duration kInterval = std::chrono::seconds(5);
  static constexpr size_t kMaxSamples = std::chrono::hours(1) / kInterval;

  struct Sources {
    const env::Clock& clock;
    env::TaskRunner& role;  // stop this role before destroying the history
    const replication::Replica& replica;
    const env::MemoryPool& memory;
    std::shared_ptr<const replication::MemberMetrics> member;
    std::shared_ptr<const ClientMetrics> clients;
  };
  explicit ActivityHistory(Sources sources) : sources_(std::move(sources)), last_(read_totals()) {}

  void start();
  std::vector<ActivitySample> latest(env::Duration span) const;  // oldest first; any thread

 private:
  struct Totals {
    env::Duration monotonic, wall;
    prometheus::ClientMetric::Histogram statements;
    double errors, disk_wait_seconds;
  };
  Totals read_totals() const;
  void look();
  ActivitySample sample_until(const Totals& now) const;

  const Sources sources_;
  Totals last_;
  double looks_ = 0, waiting_writes_ = 0;  // sums since the last sample
  mutable Mutex mutex_;
  std::deque<ActivitySample> samples_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
