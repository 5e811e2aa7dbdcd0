#pragma once

// Applies committed entries in order. On the leader it moves `applied` along the chain; on other members it replays
// change sets, many of them as one version. Apply role, except enqueue.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/role_handle.h"
#include "graph/write/transaction.h"
#include "raft/raft_node.h"
#include "replication/commit/chain.h"
#include "replication/commit/fork_writer.h"

namespace graft::replication {

// A committed configuration entry. reject: it does not fit the chain, and changes nothing on any member.
struct AppliedChange {
  raft::LogEntry entry;
  bool reject = false;
};

class ApplierHost {
 public:
  virtual ~ApplierHost() = default;
  // Called after a batch, on the apply role. changes: for RaftNode::apply_change, in order, before index is reported to
  // Raft.
  virtual void on_applied(const AppliedPoint& point, std::vector<AppliedChange> changes) = 0;
  // Neither this entry nor any later one is applied; earlier ones stand. kUnsupported: a newer program could apply it.
  virtual void on_apply_stopped(raft::LogIndex index, Error error) = 0;
  // The outcome of comparing this member's state with the sums published by the leader. kCorruption: they differ. Later
  // entries are still applied.
  virtual void on_sums_compared(raft::LogIndex index, Status equal) = 0;
};

class Applier {
 public:
  static constexpr size_t kMaxBatchBytes = 8 << 20;

  // newest_format: the newest entry format that can be applied.
  Applier(Chain& chain, ApplierHost& host, env::RoleHandle role, FormatVersion newest_format = kNewestFormat);
  ~Applier();

  void enqueue(std::vector<raft::LogEntry> entries);  // any role, in log order
  // Discards the queue and the entry at which applying stopped: a snapshot supersedes them.
  void clear();
  // Opens the chain if it may open now.
  void poke();

 private:
  void run();
  // Applies the first `end` entries. Returns the position of one that it cannot apply, and why.
  std::optional<std::pair<size_t, Error>> apply_first(const std::vector<raft::LogEntry>& batch, size_t end);
  void finish(const raft::LogEntry& last);
  void drop_replay();
  Status apply(const raft::LogEntry& entry);
  Status apply_envelope(const raft::LogEntry& entry, std::string_view bytes, bool* took_effect);
  Status replay(const raft::LogEntry& entry, const Envelope& envelope);
  void compare_sums(const raft::LogEntry& entry, const Envelope& envelope);
  void seal();

  Chain& chain_;
  ApplierHost& host_;
  env::RoleHandle role_;
  const FormatVersion newest_format_;
  Mutex mutex_;
  std::vector<raft::LogEntry> queue_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> scheduled_{false};

  // apply role
  bool stopped_ = false;                // at an entry that cannot be applied
  std::unique_ptr<ForkWriter> replay_;  // not sealed yet
  size_t replay_bytes_ = 0;
  raft::LogIndex replay_index_ = 0;  // last entry in replay_
  raft::Term replay_term_ = 0;
  std::vector<AppliedChange> changes_;
};

}  // namespace graft::replication
