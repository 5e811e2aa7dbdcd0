#pragma once

// How a member that may have forgotten promises rejoins: all other voters must report what they know. A pure state
// machine; Reinstater sends the requests (CallKind::kReinstate).
//
//   asking ──no other process speaks for the member, and all voters answer──> binding ──all answer again──> done
//     ^                                                                          │
//     └───────────────────────────── one does not ───────────────────────────────┘
//
// Once a voter has answered the binding request, it ignores all other processes of this member. So the voters' combined
// knowledge is then an upper bound on the member's promises. docs/internals/adr/0014-one-vote-one-process.md

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "replication/consensus/promises.h"
#include "replication/members/member.h"
#include "replication/recovery/log_history.h"

namespace graft::replication {

struct ReinstateRequest {
  Member self;  // with incarnation
  uint64_t start = 0;
  bool binding = false;
  LogHistory history = {};  // of the member's files; empty without a log
};
std::string encode_reinstate_request(const ReinstateRequest& request);
Result<ReinstateRequest> decode_reinstate_request(std::string_view bytes);

struct ReinstateAnswer {
  enum class Kind : uint8_t {
    kPromises = 1,
    kLater = 2,
    kSecondProcess = 3,  // another process speaks for the member
    kRefused = 4,
    kRemoved = 5,
  };
  Kind kind = Kind::kLater;
  std::string text;            // failure reason
  raft::LogIndex applied = 0;  // the responder's
  std::vector<Member> members;
  Promises promises;  // kPromises: the responder's own, as a voter
  // kLater: the responder cannot heal before it is reinstated itself. `promises` are those in its log, if it has one.
  bool waits_too = false;
};
std::string encode_reinstate_answer(const ReinstateAnswer& answer);
Result<ReinstateAnswer> decode_reinstate_answer(std::string_view bytes);

class Reinstatement {
 public:
  struct Wait {
    std::string reason;
  };  // then ask again
  struct Bind {};  // ask again at once
  struct Done {
    Promises forgotten;
  };
  struct Refuse {
    std::string reason;
    bool removed = false;
  };
  using Step = std::variant<Wait, Bind, Done, Refuse>;

  // members: as this member has applied them, up to `applied`. listed: others to ask.
  Reinstatement(raft::MemberId self, std::vector<Member> members, raft::LogIndex applied,
                const std::vector<Member>& listed);

  // There is no other member to have promised anything to.
  bool alone() const { return known_.empty(); }

  // One round: ask these members, report each answer, then take the next step.
  const std::map<raft::MemberId, Member>& whom_to_ask() const { return known_; }
  bool binding() const { return binding_; }
  void start_round();
  void on_answer(raft::MemberId from, Result<ReinstateAnswer> answer);
  bool round_complete() const { return round_.size() >= asked_; }
  Step take_step();

 private:
  void learn();
  std::string missing() const;
  Promises promised() const;

  const raft::MemberId self_;
  std::vector<Member> members_;  // as of applied_: the newest list reported
  raft::LogIndex applied_;
  std::map<raft::MemberId, Member> known_;
  size_t asked_ = 0;  // in this round
  std::map<raft::MemberId, Result<ReinstateAnswer>> round_;
  bool binding_ = false;
};

}  // namespace graft::replication
