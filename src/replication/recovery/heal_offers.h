#pragma once

#include <string>

#include "replication/commit/applied_waiters.h"
#include "replication/consensus/raft_driver.h"
#include "replication/recovery/healing.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

// The whole member's side of healing: offers a snapshot on request. Any member does so if the asker has kept its log.
// Otherwise only the leader does, with everything the asker may have acknowledged. Raft role.
// docs/internals/adr/0007-healing.md says why that breaks no promise.
class HealOffers {
 public:
  HealOffers(RaftDriver& driver, const Chain& chain, AppliedWaiters& waiters, const StatusBoard& board,
             const PeerDirectory& directory, SnapshotExchange& snapshots, const env::Clock& clock,
             env::RoleHandle raft_role)
      : driver_(driver),
        chain_(chain),
        waiters_(waiters),
        board_(board),
        directory_(directory),
        snapshots_(snapshots),
        clock_(clock),
        role_(std::move(raft_role)) {}

  void answer(const Member& from, std::string_view request, Respond respond);

 private:
  void offer_pages(raft::MemberId to, raft::LogEnd before_log, HealAnswer answer, const Respond& respond);
  void confirm_and_offer(raft::MemberId to, HealAnswer answer, Respond respond);
  void offer(raft::MemberId to, raft::LogIndex at_least, HealAnswer answer, const Respond& respond);

  RaftDriver& driver_;
  const Chain& chain_;
  AppliedWaiters& waiters_;
  const StatusBoard& board_;
  const PeerDirectory& directory_;
  SnapshotExchange& snapshots_;
  const env::Clock& clock_;
  env::RoleHandle role_;
};

}  // namespace graft::replication
