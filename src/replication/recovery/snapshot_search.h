#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "env/role_handle.h"
#include "replication/recovery/healing_advice.h"
#include "replication/recovery/member_files.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

class SnapshotSearchHost {  // called on the raft role
 public:
  virtual ~SnapshotSearchHost() = default;
  virtual void on_members_learned(const std::vector<Member>& members) = 0;  // all that are known now
  virtual void on_removed(const std::string& reason) = 0;
};

// Asks the other members for a snapshot, round after round, until this member has healed or halted. Shows on the status
// board what it waits for. Raft role.
class SnapshotSearch {
 public:
  static constexpr env::Duration kRoundInterval = std::chrono::milliseconds(200);
  // Advice is shown when it has held for this many rounds: members that start or heal change the picture.
  static constexpr int kRoundsBeforeAdvice = 10;

  // members: whom to ask at first; a later record of an id replaces an earlier one.
  SnapshotSearch(raft::MemberId self, const std::vector<Member>& members, HealRequest request, const MemberFiles& files,
                 DiskRoom& room, StatusBoard& board, PeerTransport& transport, SnapshotExchange& snapshots,
                 SnapshotSearchHost& host, env::RoleHandle raft_role);

  void run(SnapshotHost& installer);
  std::vector<Member> members() const;
  std::string advice() const { return advice_rounds_ >= kRoundsBeforeAdvice ? advice_ : ""; }  // see healing_advice

 private:
  bool finished() const { return !files_.healing() || board_.halted(); }
  void round();
  void next_round();
  void ask_next();
  void on_answer(raft::MemberId from, const Result<std::string>& bytes);
  void take(const HealAnswer& offer);
  void show_waiting();
  bool learn(const std::vector<Member>& members);

  const raft::MemberId self_;
  const HealRequest request_;
  const MemberFiles& files_;
  DiskRoom& room_;
  StatusBoard& board_;
  PeerTransport& transport_;
  SnapshotExchange& snapshots_;
  SnapshotSearchHost& host_;
  env::RoleHandle role_;
  SnapshotHost* installer_ = nullptr;
  std::map<raft::MemberId, Member> members_;  // all that were ever named; some may have been removed
  std::vector<Member> recorded_;              // the newest list from a member's pages
  raft::MemberId last_donor_ = 0;
  std::string advice_;
  int advice_rounds_ = 0;

  // The current round.
  uint64_t round_number_ = 0;
  std::deque<raft::MemberId> to_ask_;
  size_t asked_ = 0;
  HealAnswers answers_;
};

}  // namespace graft::replication
