#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/commit/envelope.h"

namespace graft::replication {

// A Raft configuration change that belongs to the change set of its entry.
struct ConfigurationChange {
  raft::ChangeKind kind = raft::ChangeKind::kAddVoter;
  raft::MemberId member = 0;
};

// A proposed Raft entry, built by the lane from a batch.
struct Proposal {
  uint64_t generation = 0;  // the chain's generation at creation
  ChainMark mark;
  std::string bytes;  // the envelope
  std::optional<ConfigurationChange> change;
};

struct ReadPoint {
  raft::LogIndex index = 0;    // covers all writes acknowledged before the request
  raft::Term leader_term = 0;  // nonzero: this member led that term when the response arrived
};

// Raft, as the lane and clients' reads use it. Any role.
class Consensus {
 public:
  using ReadCallback = std::function<void(Result<ReadPoint>)>;

  virtual ~Consensus() = default;
  // Proposes in call order. A rejection is reported to the chain.
  virtual void propose(Proposal proposal) = 0;
  // On the leader: no member has been told of a later commit in this term. Asks nobody, so it proves no leadership.
  virtual raft::LogIndex commit_index() const = 0;
  // This member leads and is the only voter, so no other member can have been elected.
  virtual bool leads_alone() const = 0;
  // Raft's ReadIndex. kUnavailable: no leader has answered by the deadline (monotonic time).
  virtual void read_index(env::Duration deadline, ReadCallback done) = 0;
  // Success: this member was certainly the leader of `term` after the call. Otherwise kLeadershipLost.
  virtual void confirm_leadership(raft::Term term, std::function<void(Status)> done) = 0;
};

}  // namespace graft::replication
