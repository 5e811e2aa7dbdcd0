#include "replication/commit/flow_control.h"

#include <utility>

namespace graft::replication {

env::Duration FlowControl::tick(std::map<raft::MemberId, raft::LogIndex> applied, raft::MemberId self,
                                const std::vector<raft::MemberId>& voters) {
  GRAFT_CHECK(role_.is_current());
  const raft::LogIndex own = chain_.applied().index;
  applied[self] = own;
  for (auto& [id, index] : applied) {
    if (index == 0) index = own;  // a voter without pages waits for a snapshot, which slower writes would not hasten
  }
  const env::Duration lag = lag_.observe(clock_.monotonic(), own, applied, voters);
  const bool throttled = lag >= (throttled_ ? ApplyLag::kResumeAt : ApplyLag::kSlowAt);
  if (std::exchange(throttled_, throttled) != throttled) {
    chain_.set_throttled(throttled);
    if (!throttled) lane_.kick();
  }
  return lag;
}

void FlowControl::clear() {
  GRAFT_CHECK(role_.is_current());
  lag_.clear();
  throttled_ = false;  // the chain forgets it with the next term
}

void FlowControl::expect(raft::LogIndex index, env::Duration time) {
  role_.post([this, index, time] { lag_.expect(index, time); });
}

}  // namespace graft::replication
