#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/role_handle.h"
#include "replication/members/bootstrap.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// The known members: connection targets and permitted callers. Raft role.
class PeerDirectory {
 public:
  // identity: this member's; it may change, on the raft role. listed: bolt_raft_init_peers.
  PeerDirectory(Member self, const Identity& identity, std::vector<Member> listed, const StatusBoard& board,
                env::RoleHandle raft_role)
      : self_(std::move(self)),
        identity_(identity),
        listed_(std::move(listed)),
        board_(board),
        role_(std::move(raft_role)) {}

  void set_transport(PeerTransport& transport) { transport_ = &transport; }  // once, before anything else
  Member self() const;                                                       // with its incarnation
  // The members as applied here; before that, as reported by a cluster or as listed. Founders have their incarnations
  // even before genesis records them.
  std::vector<Member> members() const;
  std::optional<Member> find(raft::MemberId id) const;  // includes members known only to others
  // Sets the members, from the cluster that admitted this node or from its files before they are in use.
  void join(std::vector<Member> members) { joined_ = std::move(members); }
  // Notes the keys of members that another member knows and the state here does not. True: one was new.
  bool introduce(const std::vector<Member>& members);
  // Connects to the currently known members.
  void update();

  // For PeerHandler::judge; calls excepted. A node is identified by its key: the incarnation of hello.from.
  std::optional<Refusal> judge(const Hello& hello);
  bool is_member(const Member& sender) const;
  // Calls back with the record for the sender's id, if the sender matches: it has the recorded key, or a node with its
  // key listens at the recorded address. So a node that was added is known before it has registered.
  using Identified = std::function<void(const std::optional<Member>& record)>;
  void identify(const Member& sender, Identified done);
  // kInvalidArgument if a key is recorded for this id, and no node with that key listens at the given Raft address.
  void check_address(const Member& moved, std::function<void(Status)> done);
  // Answers a node that asks how to start, once this member has founded or joined.
  ProbeAnswer answer_probe(raft::MemberId asker, bool identified) const;
  // For a cluster that predates member keys: all keys, once known. See docs/internals/adr/0013-members-and-keys.md
  std::optional<Founders> keys_to_record() const;

  // As PeerTransport::call, at the member's address. False: there is no such other member, and done is not called.
  bool call(raft::MemberId to, CallKind kind, std::string request, std::function<void(Result<std::string>)> done) const;

 private:
  struct Check {  // of an address, for a sender
    Member record;
    std::string key;
    Identified done;
  };
  std::vector<Member> recorded() const;
  bool ask_others(const Member& unknown);
  void learn(const std::vector<Member>& members);
  void find_keys();
  void checked(const std::string& address, const Result<std::string>& key);

  const Member self_;
  const Identity& identity_;
  const std::vector<Member> listed_;
  const StatusBoard& board_;
  env::RoleHandle role_;
  PeerTransport* transport_ = nullptr;
  std::vector<Member> joined_;
  // Members that others know, but that are missing or unregistered in the local state.
  std::map<raft::MemberId, Member> introduced_;
  size_t answers_awaited_ = 0;  // pending requests for others' member lists
  bool asked_lately_ = false;
  bool finding_keys_ = false;
  std::map<std::string, std::vector<Check>> checks_;  // by address
};

// Why a node is refused under this id.
std::string unknown_key(raft::MemberId id);

}  // namespace graft::replication
