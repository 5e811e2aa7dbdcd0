#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "env/role_handle.h"
#include "replication/recovery/healing.h"
#include "replication/recovery/member_files.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

class HealerHost {  // called on the raft role, once
 public:
  virtual ~HealerHost() = default;
  virtual void on_healed() = 0;  // the files are intact
  virtual void on_heal_failed(ReplicaState state, const std::string& reason) = 0;
};

// Rebuilds a member: polls all members until the leader offers a snapshot, and retries on failure. Raft role.
class Healer final : public SnapshotHost {
 public:
  static constexpr env::Duration kRoundInterval = std::chrono::milliseconds(200);

  // self: with its incarnation. members: the initial members to ask.
  Healer(Member self, const std::vector<Member>& members, MemberFiles& files, DiskRoom& room, StatusBoard& board,
         PeerTransport& transport, SnapshotExchange& snapshots, HealerHost& host, env::RoleHandle raft_role,
         env::RoleHandle log_role);

  void run() { round(); }

 private:
  void round();
  void next_round();
  void on_answer(raft::MemberId from, const Result<std::string>& bytes);
  void take(const HealAnswer& offer);
  void learn(const std::vector<Member>& members);

  bool suspend_for_snapshot(const storage::CheckpointMeta& snapshot) override;
  void install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) override;
  void on_snapshot_failed(Error error) override;

  const Member self_;
  MemberFiles& files_;
  DiskRoom& room_;
  StatusBoard& board_;
  PeerTransport& transport_;
  SnapshotExchange& snapshots_;
  HealerHost& host_;
  env::RoleHandle role_;
  env::RoleHandle log_role_;
  std::map<raft::MemberId, Member> members_;
  uint64_t round_number_ = 0;
  size_t asked_ = 0;                             // in this round
  std::map<raft::MemberId, std::string> heard_;  // their reasons for not offering
  bool finished_ = false;
};

}  // namespace graft::replication
