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
  virtual void on_members_learned(const std::vector<Member>& members) = 0;  // receives all members known so far
  virtual void on_removed(const std::string& reason) = 0;
};

// Asks the other members for a snapshot, round after round, until this member has healed or halted. Reports the reason
// for the wait on the status board. Raft role.
class SnapshotSearch {
 public:
  static constexpr env::Duration kRoundInterval = std::chrono::milliseconds(200);
  // Advice is shown only after this many rounds without a change, since other members may be starting or healing.
  static constexpr int kRoundsBeforeAdvice = 10;

  // `members` are the members to ask initially. If an id occurs twice, the later entry wins.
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
  std::map<raft::MemberId, Member> members_;  // every member ever reported, including removed ones
  std::vector<Member> recorded_;              // the latest member list that came from a member's replicated state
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
