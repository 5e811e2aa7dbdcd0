#pragma once

// Decides which of the lane's jobs wait while followers lag or changed pages fill their memory. FlowControl chooses the
// level. The pressure is attributed to the databases by their recent load. Not thread-safe.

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
    kBulkWaits = 1,    // in the databases that cause the pressure
    kRateLimited = 2,  // each database's other writes are slowed by their own cost
    kAllWait = 3,
  };

  Level level() const { return level_; }
  void set(Level level, env::Duration now) {
    level_ = level;
    now_ = now;
    if (level < Level::kRateLimited && !paid_until_.empty()) paid_until_.clear();
    if (level < Level::kRateLimited && !bulk_paid_until_.empty()) bulk_paid_until_.clear();
    if (level == Level::kNone && now - halved_at_ >= kHalfLife) halve_loads();
  }

  // Rate-limited writes add no load, or a long lag would shift the blame to the databases that are still writing.
  void charge_load(graph::DatabaseNo database, graph::ReplayCost cost) {
    if (level_ < Level::kRateLimited) heaviest_ = std::max(heaviest_, loads_[database] += cost);
  }

  bool admits_bulk(graph::DatabaseNo database) {
    bulk_until_ = now_ + std::chrono::seconds(1);
    return level_ == Level::kNone || (is_light(database) && has_paid(bulk_paid_until_, database));
  }
  // Bulk writes have an account of their own, so that a large one does not stop its database's small writes.
  void charge_bulk(graph::DatabaseNo database, graph::ReplayCost cost) {
    charge(&bulk_paid_until_, database, std::max(cost, kSmallWriteCost));
  }
  bool has_recent_bulk() const { return now_ < bulk_until_; }

  bool admits_small(graph::DatabaseNo database) const { return has_paid(paid_until_, database); }
  void charge_small(graph::DatabaseNo database, graph::ReplayCost cost) {
    charge(&paid_until_, database, std::min(cost, kSmallWriteCost));
  }

 private:
  using Accounts = std::unordered_map<graph::DatabaseNo, env::Duration>;
  static constexpr env::Duration kBurst = std::chrono::milliseconds(40), kHalfLife = std::chrono::seconds(2);

  bool has_paid(const Accounts& accounts, graph::DatabaseNo database) const {
    const auto paid = accounts.find(database);
    return paid == accounts.end() || paid->second < now_ + kBurst;
  }
  void charge(Accounts* accounts, graph::DatabaseNo database, graph::ReplayCost cost) const {
    if (level_ < Level::kRateLimited) return;
    env::Duration& paid = (*accounts)[database];
    paid = std::max(paid, now_) + env::Duration(kRateLimitFactor * cost);
  }
  bool is_light(graph::DatabaseNo database) const {
    const auto load = loads_.find(database);
    return (load == loads_.end() ? graph::ReplayCost(0) : load->second) < heaviest_ / 4;
  }
  void halve_loads() {
    halved_at_ = now_;
    heaviest_ /= 2;
    for (auto& [database, load] : loads_) load /= 2;
    std::erase_if(loads_, [](const auto& load) { return load.second.count() == 0; });
  }

  Level level_ = Level::kNone;
  env::Duration now_{0}, bulk_until_{0}, halved_at_{0};
  Accounts paid_until_, bulk_paid_until_;
  std::unordered_map<graph::DatabaseNo, graph::ReplayCost> loads_;
  graph::ReplayCost heaviest_{0};
};

}  // namespace graft::replication
