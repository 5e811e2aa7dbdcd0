#pragma once

#include <functional>

#include "raft/log_end.h"
#include "replication/consensus/raft_driver.h"

namespace graft::replication {

// Notices that the leader lacks entries that this member has applied, as after disks have not honoured fdatasync. Raft
// never replaces a committed entry, so the member would keep its state and take no further entry. Raft role.
class LostWrites {
 public:
  // heal: stops serving, and rebuilds this member if that is possible.
  LostWrites(RaftDriver& driver, StatusBoard& board, const env::Clock& clock, env::RoleHandle raft_role,
             std::function<void(const Error&)> heal)
      : driver_(driver), board_(board), clock_(clock), role_(std::move(raft_role)), heal_(std::move(heal)) {}

  void on_applied(raft::LogEnd entry);
  // Finds a leader whose log is shorter than what this member has applied. 0: there is no leader.
  void on_leader(raft::MemberId leader);
  // Finds a leader whose log has other entries. Call before Raft sees the message.
  void on_message(std::string_view message);

 private:
  void report();

  RaftDriver& driver_;
  StatusBoard& board_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  const std::function<void(const Error&)> heal_;
  raft::LogEnd applied_;
  raft::LogIndex beyond_leader_ = 0;  // 0, or an entry that is committed here, and that the leader has not committed
  raft::LogIndex shared_ = 0;         // the last committed entry that a leader has probed for, and has too
};

}  // namespace graft::replication
