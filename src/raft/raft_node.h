#pragma once

// The Raft core: TiKV's `raft` crate behind a C interface; this is its C++ side. Pure: input in, Ready out; no threads,
// no clock, no files. Used by the raft role only, unless stated otherwise. A process may have any number of nodes.
// docs/internals/adr/0004-raft-library-and-border.md lists the crate's behaviour that this wrapper prevents. Source:
// Ongaro, "Consensus: Bridging Theory and Practice"; the crate's documentation.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace graft::raft {

using LogIndex = uint64_t;
using Term = uint64_t;
using MemberId = uint64_t;

enum class EntryKind : uint8_t { kNormal, kConfigurationChange };

struct LogEntry {
  LogIndex index = 0;
  Term term = 0;
  EntryKind kind = EntryKind::kNormal;
  std::string data;  // kConfigurationChange: the crate's encoding
  // kConfigurationChange: the proposer's bytes (our member record). In the first entry of a term: the leader's
  // RaftOptions::random_seed, as 8 bytes in little-endian order.
  std::string context;
};

struct HardState {
  Term term = 0;
  MemberId vote = 0;
  LogIndex commit = 0;
  bool operator==(const HardState&) const = default;
};

struct Configuration {
  std::vector<MemberId> voters;
  std::vector<MemberId> learners;
};

// A message for another member, in the crate's encoding. Snapshot messages carry a descriptor only.
struct OutgoingMessage {
  MemberId to = 0;
  bool is_snapshot = false;
  std::string bytes;
  bool urgent = false;  // heartbeats, votes, reads: small, and may overtake the others
};

// A linearizable read may run once everything up to `index` is applied.
struct ReadState {
  LogIndex index = 0;
  std::string context;
};

struct SnapshotDescriptor {
  LogIndex index = 0;
  Term term = 0;
  Configuration configuration;
  std::string data;  // ours: the source to stream it from
};

// Message metadata, readable without a node.
struct MessageInfo {
  MemberId from = 0;
  MemberId to = 0;
  Term term = 0;
  bool is_from_leader = false;                 // of a kind that only leaders send
  std::optional<SnapshotDescriptor> snapshot;  // if the message offers one
};
// kInvalidArgument: not a Raft message.
Result<MessageInfo> inspect_message(std::string_view message);

enum class Role : uint8_t { kFollower, kCandidate, kLeader, kPreCandidate };

// Work to be done now. Order (the crate's contract): `messages` may be sent at once; write `entries` and `hard_state`
// and (if must_sync) make them durable BEFORE `persisted_messages` are sent; then on_persisted(number).
struct Ready {
  uint64_t number = 0;  // 1, 2, ...; 0: the node has failed
  std::vector<OutgoingMessage> messages;
  std::vector<OutgoingMessage> persisted_messages;
  std::vector<LogEntry> entries;
  std::optional<HardState> hard_state;
  bool must_sync = false;
  std::vector<LogEntry> committed_entries;
  std::vector<ReadState> read_states;
  std::optional<SnapshotDescriptor> snapshot;  // to install before anything else of this Ready
  bool role_changed = false;
  Role role = Role::kFollower;
  MemberId leader = 0;
};

struct Progress {
  MemberId id = 0;
  LogIndex match = 0;
  LogIndex next = 0;
  std::string state;  // Probe, Replicate, Snapshot
  LogIndex pending_snapshot = 0;
  bool recent_active = false;
  bool paused = false;
};

struct RaftStatus {
  MemberId id = 0;
  Term term = 0;
  MemberId vote = 0;
  LogIndex commit = 0;
  LogIndex applied = 0;
  MemberId leader = 0;
  Role role = Role::kFollower;
  MemberId transferee = 0;      // the target of a leadership transfer in progress
  bool pending_change = false;  // a configuration change may be proposed only when this is false
  LogIndex first_index = 0;
  LogIndex last_index = 0;         // including entries that are not durable yet
  std::vector<Progress> progress;  // on the leader, sorted by id
};

// The source of older entries; called on the raft role from inside RaftNode's calls. The node keeps the newest entries
// (and all that are not durable yet) itself. An error other than kNotFound fails the node.
class LogReader {
 public:
  virtual ~LogReader() = default;
  virtual LogIndex first_index() const = 0;             // called in create() only, with the term of its predecessor
  virtual LogIndex last_index() const = 0;              // called in create() only
  virtual Result<Term> term(LogIndex index) const = 0;  // kNotFound: compacted away
  virtual Result<std::vector<LogEntry>> entries(LogIndex low, LogIndex high,
                                                uint64_t max_bytes) const = 0;  // [low, high)
  // Called when a follower is behind first_index(). nullopt: not available now; every heartbeat asks again. Its
  // configuration must contain `to` (a receiver ignores one that does not), and it must not be older than the log.
  virtual std::optional<SnapshotDescriptor> snapshot(LogIndex at_least, MemberId to) = 0;
};

struct RaftOptions {
  MemberId id = 0;
  uint32_t election_ticks = 10;
  uint32_t heartbeat_ticks = 1;
  uint64_t max_bytes_per_message = 1 << 20;
  uint32_t max_inflight_messages = 256;
  uint64_t max_uncommitted_bytes = 64 << 20;
  uint64_t tail_bytes = 32 << 20;  // newest entries kept in memory
  uint64_t random_seed = 0;        // fresh from env::Random at each start: election timeouts, uniqueness of reads
  LogIndex applied = 0;            // within the log or just before it
  HardState hard_state;            // a commit below `applied` counts as `applied`
  Configuration configuration;     // as of `applied`; empty: waits to be contacted; learners only: refused
};

enum class ChangeKind : uint8_t { kAddVoter, kAddLearner, kRemove };

class RaftNode {
 public:
  // kInvalidArgument: the options contradict each other or the log; the message says how.
  static Result<std::unique_ptr<RaftNode>> create(const RaftOptions& options, LogReader& log);
  virtual ~RaftNode() = default;

  // Set after a bug, data lost by the disk, or a failed read: the node then does nothing any more. Check after each
  // round; the process or the replica has to restart.
  virtual const std::optional<Error>& failure() const = 0;

  virtual void tick() = 0;
  // A tick that does not count towards the election timeout. Callers stretch that timeout by mixing both kinds.
  virtual void tick_heartbeat() = 0;
  // Becomes a follower without a leader, in the same term and with the same vote, and so grants pre-votes at once.
  // A leader steps down.
  virtual void forget_leader() = 0;
  // kInvalidArgument: malformed, meant for another member, or of a kind that only a member itself may create (including
  // proposals from the network: nothing is ever forwarded). Dropped, never fatal.
  virtual Status step(std::string_view message) = 0;
  // Appends all entries or none. kNotLeader / kLeadershipLost: not the leader of `term`, or a transfer is in progress;
  // kOverloaded: too much is uncommitted.
  virtual Status propose(Term term, const std::vector<std::string>& entries) = 0;
  // Like propose; kUnavailable: another change is in flight; kInvalidArgument: it would remove the last voter, change
  // nothing, or demote the leader (transfer first). kAddLearner demotes a voter.
  virtual Status propose_change(Term term, ChangeKind kind, MemberId member, std::string context) = 0;
  // Answered by Ready::read_states, or never (use a timeout and ask again). kUnavailable: no leader is known, or the
  // leader has not committed in its term yet.
  virtual Status read_index(std::string context) = 0;
  // Aborts by itself after an election timeout. kNotLeader; kInvalidArgument: not another voter.
  virtual Status transfer_leader(MemberId to) = 0;
  virtual void campaign() = 0;  // does nothing on a member without a vote
  // Another member has applied this entry, so it is committed here too, also without a leader. kInvalidArgument: the
  // log lacks it.
  virtual Status learn_commit(LogIndex index, Term term) = 0;

  virtual bool has_ready() const = 0;
  virtual Ready ready() = 0;                             // async-append protocol: several may be outstanding
  virtual void on_persisted(uint64_t ready_number) = 0;  // all Readys up to this number are durable
  virtual void on_applied(LogIndex index) = 0;           // committed and durable
  // A committed configuration entry: returns the new configuration, or the old one when the change is invalid (a no-op
  // on all members).
  virtual Configuration apply_change(const LogEntry& entry, bool reject) = 0;
  virtual Configuration configuration() const = 0;  // sorted
  // Forgets entries <= index that are applied and that no snapshot in flight needs. Returns the first index left: only
  // entries before it may be removed from the log file, and only after this call.
  virtual LogIndex compact(LogIndex index) = 0;

  virtual void report_unreachable(MemberId member) = 0;
  virtual void report_snapshot(MemberId member, bool ok) = 0;  // at every snapshot's end, or the follower stays paused
  // Back-pressure: the number of appends that may be in flight to a member; 0 pauses, the options' number resumes
  // (within a heartbeat).
  virtual void set_window(MemberId member, uint32_t messages) = 0;

  virtual RaftStatus status() const = 0;
  virtual RaftStatus own_status() const = 0;  // without `progress`, which is dear to collect
};

}  // namespace graft::raft
