#pragma once

// The failure detector, which decides whether another member is away (unreachable). Routing tables, health, status and
// metrics all use this rule.
//
// Two members have two connections, and Raft needs both, because a member sends messages only on the connection that it
// opened. A member is present if it was heard on each connection within kAwayAfter and since that connection's last
// failure. The verdict is computed from timestamps on each call, so a member that is heard again is present at once.

#include <cstdint>
#include <optional>
#include <string>

#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/members/member_profile.h"

namespace graft::replication {

// The other member opened kIncoming, which carries its messages and pings. Its pongs arrive on kOutgoing.
enum class Direction : uint8_t { kIncoming, kOutgoing };

// Times are monotonic.
class Presence {
 public:
  static constexpr env::Duration kAwayAfter = std::chrono::seconds(2);  // ten pings

  void on_heard(Direction direction, env::Duration now);
  void on_failure(Direction direction, std::string reason);
  void set_round_trip(env::Duration high) { away_after_ = kAwayAfter + 3 * high; }  // allows for retransmissions

  bool is_heard(Direction direction, env::Duration now) const;
  bool is_away(env::Duration now) const;
  // Whether the member is running, but only one of the two connections works.
  bool is_one_way(env::Duration now) const;
  // The last time at which both connections worked, or nullopt if they have not since this process started.
  std::optional<env::Duration> last_contact(env::Duration now) const;
  std::string reason(env::Duration now) const;  // explains why the member is away

 private:
  struct Link {
    std::optional<env::Duration> heard;
    std::optional<std::string> failure;  // the latest error since `heard`
  };
  const Link& link(Direction direction) const { return direction == Direction::kIncoming ? incoming_ : outgoing_; }
  bool is_heard_only(Direction direction, env::Duration now) const;

  Link incoming_, outgoing_;
  env::Duration away_after_ = kAwayAfter;
};

// The state that another member reported in its last pong.
struct MemberReport {
  raft::Term term = 0;
  raft::MemberId leader = 0;          // 0: the member knows no leader, or its release does not report one
  bool serves = true;                 // false: the member has failed or is healing
  bool ready = true;                  // as ReplicaStatus::ready
  bool cut_off = false;               // as ReplicaStatus::is_cut_off
  std::optional<env::Duration> wall;  // the member's wall clock; nullopt: its release does not report the time
  MemberProfile profile;
};

}  // namespace graft::replication
