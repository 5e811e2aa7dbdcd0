#pragma once

// A pure state machine that decides whether a node with an empty data directory founds a cluster, joins one, or waits.
// The caller sends the probes (PeerTransport::call, CallKind::kProbe), persists state and feeds the answers back.
//
//   waiting ──all answer, empty, same list──> prepare (store the founders) ──all have stored the same──> found
//      │ ├── one has founded with us in it ────────────────────────────────────────────────────────────> found
//      │ └── one belongs to a cluster that has added us ──> register with the leader ──────────────────> join
//      └──── one belongs to a cluster in which our id was removed or is another directory's ───────────> refuse
//
// Safety: founders are ids with incarnations. A node founds with exactly the founders that every one of them has
// stored, so no two nodes found with different ones (each goes through what the other has stored), and a node that lost
// its directory after storing has another incarnation and is not among them.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "replication/members/identity.h"
#include "replication/members/member.h"

namespace graft::replication {

// Fills in the incarnations that the members lack.
void complete(std::vector<Member>* members, const Founders& founders);

enum class ProbeState : uint8_t { kEmpty = 1, kPrepared = 2, kFounded = 3, kMember = 4, kCopied = 5 };
enum class Standing : uint8_t {
  kUnknown = 0,
  kAdded = 1,
  kBound = 2,
  kRemoved = 3
};  // of the caller's id in the cluster

// The answer to CallKind::kProbe. An unknown caller gets the first two fields only.
struct ProbeAnswer {
  ProbeState state = ProbeState::kEmpty;
  Member self;                             // the responder
  std::vector<Member> peers;               // its own list (before it is a member)
  Founders founders;                       // kPrepared, kFounded
  std::string cluster_id;                  // kMember
  std::vector<Member> members;             // kMember: as applied there
  std::optional<Member> leader;            // kMember, if known
  Standing standing = Standing::kUnknown;  // kMember
  std::string bound_incarnation;           // kMember, kBound
  std::string seed;  // kEmpty, kPrepared: the id of the seed that it would found with; empty: none
};
std::string encode_probe_answer(const ProbeAnswer& answer);
Result<ProbeAnswer> decode_probe_answer(std::string_view bytes);

// The answer of a node that belongs to a cluster. removed: ids with a tombstone.
ProbeAnswer answer_as_member(const Member& self, const std::string& cluster_id, const std::vector<Member>& members,
                             const std::vector<raft::MemberId>& removed, const std::optional<Member>& leader,
                             raft::MemberId asker);

// The leader's answer to a node that was added and registers (CallKind::kRegister), when the entry is applied.
struct RegisterAnswer {
  bool ok = false;
  std::string text;  // failure reason
};
std::string encode_register_answer(const RegisterAnswer& answer);
Result<RegisterAnswer> decode_register_answer(std::string_view bytes);

class Bootstrap {
 public:
  // The next action. After Prepare: store the founders durably, then call prepared().
  struct Wait {
    std::string reason;
  };  // then ask again
  struct Prepare {
    Founders founders;
  };
  struct Found {
    Founders founders;
  };
  struct Register {
    std::string cluster_id;
    Member leader;
    std::vector<Member> members;
  };  // then registered()
  struct Join {
    std::string cluster_id;
    std::vector<Member> members;
  };
  struct Refuse {
    std::string reason;
    bool removed = false;  // our id has a tombstone
  };
  using Step = std::variant<Wait, Prepare, Found, Register, Join, Refuse>;

  // copied: the directory is another node's. Then the node may only join a cluster to which its id was added.
  // seed: the id of the seed in the directory. Then the node may only found a cluster, with others that have the same.
  Bootstrap(Identity identity, Member self, std::vector<Member> peers, bool copied, std::string seed = {});

  // One round: probe these nodes, report each answer or failure, then take the next step.
  std::vector<Member> whom_to_ask() const;
  void start_round();
  void on_answer(raft::MemberId asked, const Result<ProbeAnswer>& answer);
  bool round_complete() const;
  Step step() const;

  void prepared(const Founders& founders);
  void registered();
  // The leader has refused our registration, or another member leads now.
  void register_failed(std::string text);

  // Answers other nodes' probes in the meantime. known: the caller is listed here and is at its listed address.
  ProbeAnswer answer(bool known) const;
  const Identity& identity() const { return identity_; }

 private:
  struct Heard {
    std::optional<ProbeAnswer> answer;
    std::string problem;
  };
  std::optional<Step> step_as_joiner() const;
  std::optional<Step> step_as_late_founder() const;
  Step step_as_founder() const;
  std::string waiting_for() const;

  Identity identity_;
  Member self_;
  std::vector<Member> peers_;  // sorted by id
  bool copied_;
  std::string seed_;
  bool registered_ = false;
  std::string register_problem_;
  std::map<raft::MemberId, Heard> round_;
};

// "node 2: bolt_port 7687 there, 7688 here" for each difference; empty: the same members.
std::string differences(const std::vector<Member>& here, const std::vector<Member>& there);

}  // namespace graft::replication
