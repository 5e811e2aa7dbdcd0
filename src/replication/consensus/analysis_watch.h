#pragma once

#include <string>

#include "env/role_handle.h"
#include "graph/search/analysis_version.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// On the leader, compares the versions of the text analysis libraries that the members report in their handshakes. A
// change is recorded in the replicated state, which tells SchemaBuilder to rebuild full-text indexes. Runs on the raft
// role.
class AnalysisWatch {
 public:
  AnalysisWatch(raft::MemberId self, const Chain& chain, Lane& lane, const StatusBoard& board,
                const PeerTransport& transport, env::RoleHandle raft_role)
      : self_(self), chain_(chain), lane_(lane), board_(board), transport_(transport), role_(std::move(raft_role)) {}

  void on_tick(const raft::RaftStatus& status);

 private:
  struct Survey {
    std::string differing;  // text for the log: the members whose libraries differ from the leader's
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
