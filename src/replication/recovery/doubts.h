#pragma once

#include <functional>
#include <optional>

#include "replication/commit/applied_waiters.h"
#include "replication/consensus/leadership_transfer.h"

namespace graft::replication {

// Doubts about what this member has applied: an entry cannot be applied here, or the state differs from the leader's.
// The member heals only when a majority of the voters has applied what it cannot: a healing member does not vote, so
// many healing at once would deadlock. Until then the member votes and keeps its files. If an entry cannot be applied,
// it still serves reads of the state before that entry; a diverged state is not shown to clients.
// docs/internals/adr/0007-healing.md. Raft role unless noted.
class Doubts {
 public:
  // heal: starts rebuilding this member; returns false if that is impossible.
  Doubts(raft::MemberId self, RaftDriver& driver, Lane& lane, AppliedWaiters& waiters, StatusBoard& board,
         LeadershipTransfer& transfer, PeerTransport& transport, const PeerReports& reports,
         std::function<bool(const Error&)> heal, env::RoleHandle raft_role);

  // Any role. See ApplierHost.
  void on_apply_stopped(raft::LogIndex index, Error error);
  void on_sums_compared(raft::LogIndex index, Status equal);

  void on_tick();
  // Tells the other members this member's applied index, but only up to the first entry in doubt.
  void report_applied(raft::LogIndex index);

 private:
  struct Doubt {
    raft::LogIndex index = 0;  // the first entry that this member cannot vouch for
    Error reason;
    bool stopped = false;  // neither it nor what follows is applied; else the state differs from the leader's
    // How far the others had got when a majority was first seen beyond `index`; 0: there is no such majority.
    raft::LogIndex majority_at = 0;
  };
  void judge(raft::LogIndex compared);
  void begin(Doubt doubt);
  void end();

  const raft::MemberId self_;
  RaftDriver& driver_;
  Lane& lane_;
  AppliedWaiters& waiters_;
  StatusBoard& board_;
  LeadershipTransfer& transfer_;
  PeerTransport& transport_;
  const PeerReports& reports_;
  const std::function<bool(const Error&)> heal_;
  env::RoleHandle role_;
  std::optional<Doubt> doubt_;
  // Reported again whenever a doubt begins or ends, because an idle cluster applies no further entry.
  raft::LogIndex applied_ = 0;
};

}  // namespace graft::replication
