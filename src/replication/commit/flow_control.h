#pragma once

#include <map>
#include <vector>

#include "env/clock.h"
#include "env/role_handle.h"
#include "replication/commit/apply_lag.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"

namespace graft::replication {

// Chooses the level of back-pressure, so that the leader gets neither too far ahead of the members that apply its
// entries, nor of the checkpoints that free its changed pages. Raft role.
class FlowControl {
 public:
  FlowControl(Chain& chain, Lane& lane, const env::Clock& clock, env::RoleHandle raft_role)
      : chain_(chain), lane_(lane), clock_(clock), role_(std::move(raft_role)) {}

  // kPagesAreFull: changed pages wait for a checkpoint. kAllIsFull: the process is near its limit too.
  enum class Memory : uint8_t { kEnough, kPagesAreFull, kAllIsFull };

  // Once per tick while this member leads. applied: by each other member, as last reported. Returns how far, in time,
  // the majority is behind.
  // report_delay: the part of the lag that a commit index and its report spend on the network.
  env::Duration tick(std::map<raft::MemberId, raft::LogIndex> applied, raft::MemberId self,
                     const std::vector<raft::MemberId>& voters, Memory memory, env::Duration report_delay);
  void clear();  // this member does not lead
  BackPressure::Level level() const { return level_; }
  // Applying the entry at index takes this long by itself, which is no reason to slow down. Any role.
  void expect(raft::LogIndex index, env::Duration time);

 private:
  void set_level(BackPressure::Level level);

  Chain& chain_;
  Lane& lane_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  ApplyLag lag_;
  BackPressure::Level level_ = BackPressure::Level::kNone;
  bool lagging_ = false;
  env::Duration caught_up_at_{0};  // the last tick without a lag
  env::Duration unpaused_at_{0};   // the last tick without a pause for memory
};

}  // namespace graft::replication
