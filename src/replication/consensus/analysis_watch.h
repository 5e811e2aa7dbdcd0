#pragma once

#include <string>

#include "env/role_handle.h"
#include "graph/search/analysis_version.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// The leader compares the libraries with which the members analyse text, as their hellos name them. It records changes
// in the cluster's state, from which SchemaBuilder learns that full-text indexes have to be rebuilt. Raft role.
class AnalysisWatch {
 public:
  AnalysisWatch(raft::MemberId self, const Chain& chain, Lane& lane, const StatusBoard& board,
                const PeerTransport& transport, env::RoleHandle raft_role)
      : self_(self), chain_(chain), lane_(lane), board_(board), transport_(transport), role_(std::move(raft_role)) {}

  void on_tick(const raft::RaftStatus& status);

 private:
  struct Survey {
    std::string differing;  // the members whose libraries are not the leader's, for people
    bool complete = true;   // false: a member is away
  };
  Survey survey() const;
  void record(const graph::AnalysisVersion& version, std::string differing);

  const raft::MemberId self_;
  const Chain& chain_;
  Lane& lane_;
  const StatusBoard& board_;
  const PeerTransport& transport_;
  env::RoleHandle role_;
  bool in_flight_ = false;
};

}  // namespace graft::replication
