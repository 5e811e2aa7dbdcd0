#pragma once

// Answers a leader's offer of a snapshot. If another member is much nearer than the leader, the snapshot is fetched
// there, which spares the link between sites. Any member's applied state will do, since all of it is committed. After a
// failed attempt the leader's own snapshot is taken. Raft role.

#include <optional>

#include "replication/members/status_board.h"
#include "replication/peers/peer_directory.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

class NearestSource {
 public:
  NearestSource(const StatusBoard& board, const PeerDirectory& directory, SnapshotExchange& snapshots,
                SnapshotHost& host, const env::Clock& clock)
      : board_(board), directory_(directory), snapshots_(snapshots), host_(host), clock_(clock) {}

  // The leader repeats its offer every few seconds until this member fetches the snapshot.
  void on_offer(const Member& leader, const raft::SnapshotDescriptor& offered);

 private:
  std::optional<Member> nearer_than(const MemberSpeed& leader) const;
  bool should_meet_members_first(const MemberSpeed& leader);
  void ask(const Member& source, const Member& leader, const raft::SnapshotDescriptor& offered);
  void receive(const Member& source, const Member& leader, const raft::SnapshotDescriptor& snapshot);

  const StatusBoard& board_;
  const PeerDirectory& directory_;
  SnapshotExchange& snapshots_;
  SnapshotHost& host_;
  const env::Clock& clock_;
  raft::MemberId source_ = 0;  // the sender of the latest snapshot transfer
  bool asking_ = false, has_waited_ = false;
  env::Duration leader_only_until_{0};
};

}  // namespace graft::replication
