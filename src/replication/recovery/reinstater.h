#pragma once

#include <functional>
#include <string>

#include "env/role_handle.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_directory.h"
#include "replication/peers/peer_transport.h"
#include "replication/recovery/reinstatement.h"

namespace graft::replication {

class ReinstaterHost {  // called on the raft role, once
 public:
  virtual ~ReinstaterHost() = default;
  virtual void on_reinstated(const Promises& forgotten) = 0;
  virtual void on_not_reinstated(ReplicaState state, const std::string& reason) = 0;
};

// Asks the other voters what this member may have forgotten, until all have answered. Raft role.
class Reinstater {
 public:
  static constexpr env::Duration kRoundInterval = std::chrono::milliseconds(200);
  // Another process acting as this member may have just exited. If it is heard for longer than this, it is running.
  static constexpr env::Duration kSecondProcessTime = std::chrono::seconds(3);

  // request: sent in each round, in which it may become binding. doubt: why the member asks.
  Reinstater(PeerDirectory& directory, ReinstateRequest request, std::string doubt, Reinstatement reinstatement,
             StatusBoard& board, PeerTransport& transport, ReinstaterHost& host, const env::Clock& clock,
             env::RoleHandle raft_role);

  void run() { round(); }

 private:
  void round();
  void take_step();
  bool meets_second_process(raft::MemberId from, const Result<ReinstateAnswer>& answer);

  PeerDirectory& directory_;
  ReinstateRequest request_;
  const std::string doubt_;
  Reinstatement reinstatement_;
  StatusBoard& board_;
  PeerTransport& transport_;
  ReinstaterHost& host_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  uint64_t round_number_ = 0;
  std::map<raft::MemberId, env::Duration> contested_since_;  // by the member that hears another process
  bool finished_ = false;
};

}  // namespace graft::replication
