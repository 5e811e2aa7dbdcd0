#include "replication/commit/flow_control.h"

#include <utility>

#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

// If a lag outlasts the pause of bulk work by this time, small writes must be keeping the lag up.
constexpr env::Duration kTimeToApplyBulk = std::chrono::seconds(1);
constexpr env::Duration kLagThatStopsAll = std::chrono::seconds(5);

}  // namespace

env::Duration FlowControl::tick(std::map<raft::MemberId, raft::LogIndex> applied, raft::MemberId self,
                                const std::vector<raft::MemberId>& voters, Memory memory, env::Duration report_delay) {
  GRAFT_CHECK(role_.is_current());
  const raft::LogIndex own = chain_.applied().index;
  applied[self] = own;
  for (auto& [id, index] : applied) {
    if (index == 0) index = own;  // a voter without pages waits for a snapshot, which slower writes would not hasten
  }
  const env::Duration now = clock_.monotonic(), lag = lag_.observe(now, own, applied, voters) - report_delay;
  lagging_ = lag >= (lagging_ ? ApplyLag::kResumeAt : ApplyLag::kSlowAt);
  if (!lagging_) caught_up_at_ = now;
  const bool pauses = memory != Memory::kEnough && now - unpaused_at_ < kLongestPauseForMemory;
  if (!pauses) unpaused_at_ = now;
  using enum BackPressure::Level;
  if (!lagging_ && !pauses) set_level(kNone);
  else if (lag >= kLagThatStopsAll || (pauses && memory == Memory::kAllIsFull)) set_level(kAllWait);
  else if (lane_.has_recent_bulk_work() && now - caught_up_at_ < kTimeToApplyBulk) set_level(kBulkWaits);
  else set_level(kRateLimited);
  return lag;
}

void FlowControl::set_level(BackPressure::Level level) {
  if (std::exchange(level_, level) != level) chain_.set_throttled(level == BackPressure::Level::kAllWait);
  lane_.set_back_pressure(level);
}

void FlowControl::clear() {
  GRAFT_CHECK(role_.is_current());
  lag_.clear();
  lagging_ = false;
  if (level_ != BackPressure::Level::kNone) set_level(BackPressure::Level::kNone);
}

void FlowControl::expect(raft::LogIndex index, env::Duration time) {
  role_.post([this, index, time] { lag_.expect(index, time); });
}

}  // namespace graft::replication
