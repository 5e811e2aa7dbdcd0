#pragma once

// Decides from the members' measured speeds and priorities whether another voter should lead, and which one. Priority
// takes effect by a transfer and never by refusing a vote, since a member of low priority may have the only complete
// log. Raft role.

#include <cstdint>
#include <optional>
#include <string>

#include "replication/members/status_board.h"

namespace graft::replication {

// Whether `a` would be a better leader than `b`.
bool leads_better(const MemberSpeed& a, const MemberSpeed& b);
// Whether another fit voter has a higher priority than this member.
bool is_outranked(const ReplicaStatus& status);

class LeaderPlacement {
 public:
  // A reason for a transfer must persist this long, so that a short stall does not move the leadership.
  static constexpr env::Duration kHoldTime = std::chrono::seconds(3);
  static constexpr env::Duration kBlockedTime = std::chrono::milliseconds(1500);

  struct Advice {
    enum class Kind : uint8_t {
      kPriority,  // the successor has a higher priority
      kFaster,    // the successor would commit several times faster
      kImpaired,  // this leader counts as slow, so its priority does not matter
      kStepDown,  // entries do not reach a majority although heartbeats do, so no transfer could succeed
    };
    Kind kind;
    std::string reason;
  };

  // Call several times a second on the leader. successor: the best other voter, or 0. sent_bytes: a running total of
  // this member's Raft messages.
  std::optional<Advice> observe(env::Duration now, const ReplicaStatus& status, raft::MemberId successor,
                                uint64_t sent_bytes);
  bool wants_move() const { return wants_move_; }  // as of the last observation, also between two pieces of advice

 private:
  bool entries_are_blocked(env::Duration now, const ReplicaStatus& status);

  env::Duration observed_at_{0};
  env::Duration content_at_{0};   // the last time at which there was no reason for a transfer
  env::Duration progress_at_{0};  // the last time at which the commit index advanced or no entry was pending
  env::Duration loaded_until_{0};
  bool wants_move_ = false;
  raft::LogIndex commit_ = 0;
  uint64_t sent_bytes_ = 0;
};

}  // namespace graft::replication
