#pragma once

// Executes Bootstrap's decisions for a node that has no state yet: asks the others, registers, founds or joins. Raft
// role.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/role_handle.h"
#include "replication/members/bootstrap.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_transport.h"
#include "replication/recovery/member_files.h"

namespace graft::replication {

class StartupHost {  // called on the raft role
 public:
  virtual ~StartupHost() = default;
  virtual Status check_may_found() const = 0;
  // Only one of the following is called, and once.
  // The files are ready. members: of the cluster that admitted this node; empty: it has founded one.
  virtual void on_started(const std::vector<Member>& members) = 0;
  virtual void on_startup_failed(Error error) = 0;
  virtual void on_removed(const std::string& reason) = 0;  // added, but removed before it joined
};

class Startup {
 public:
  static constexpr env::Duration kRoundInterval = std::chrono::milliseconds(150);

  // listed: bolt_raft_init_peers.
  Startup(Member self, std::vector<Member> listed, MemberFiles& files, StatusBoard& board, PeerTransport& transport,
          StartupHost& host, env::RoleHandle raft_role);

  void run() { round(); }
  ProbeAnswer answer(bool known) const { return bootstrap_.answer(known); }
  bool finished() const { return finished_; }

 private:
  void round();
  void next_round();
  void take_step();
  void trust(const std::vector<Member>& members) const;
  void prepare(const Founders& founders);
  void register_with(const Bootstrap::Register& step);
  void on_registered(const Result<std::string>& answer);
  void wait(const std::string& reason);
  void finish(const Status& ready, const std::vector<Member>& members);

  const Member self_;  // with its incarnation
  const std::vector<Member> listed_;
  Bootstrap bootstrap_;
  MemberFiles& files_;
  StatusBoard& board_;
  PeerTransport& transport_;
  StartupHost& host_;
  env::RoleHandle role_;
  uint64_t round_number_ = 0;
  bool finished_ = false;
};

}  // namespace graft::replication
