#pragma once

// Decides which of the lane's jobs wait while followers lag or changed pages fill their memory. FlowControl chooses the
// level. Not thread-safe.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <unordered_map>

#include "env/clock.h"
#include "graph/value/ids.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

class BackPressure {
 public:
  // The numbers are the values of the metric graft_back_pressure. Each level includes the levels before it.
  enum class Level : uint8_t {
    kNone = 0,
    kBulkWaits = 1,
    kRateLimited = 2,  // each database's small writes are slowed by their own cost
    kAllWait = 3,
  };

  Level level() const { return level_; }
  void set(Level level, env::Duration now) {
    level_ = level;
    now_ = now;
    if (level < Level::kRateLimited && !paid_until_.empty()) paid_until_.clear();
  }

  bool admits_bulk() {
    bulk_until_ = now_ + std::chrono::seconds(1);
    return level_ == Level::kNone;
  }
  bool has_recent_bulk() const { return now_ < bulk_until_; }

  bool admits_small(graph::DatabaseNo database) const {
    const auto paid = paid_until_.find(database);
    return paid == paid_until_.end() || paid->second < now_ + kBurst;
  }
  void charge_small(graph::DatabaseNo database, graph::ReplayCost cost) {
    if (level_ < Level::kRateLimited) return;
    env::Duration& paid = paid_until_[database];
    paid = std::max(paid, now_) + env::Duration(kRateLimitFactor * std::min(cost, kSmallWriteCost));
  }

 private:
  static constexpr env::Duration kBurst = std::chrono::milliseconds(40);

  Level level_ = Level::kNone;
  env::Duration now_{0}, bulk_until_{0};
  std::unordered_map<graph::DatabaseNo, env::Duration> paid_until_;
};

}  // namespace graft::replication
