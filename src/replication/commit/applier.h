#pragma once

// Applies committed entries in order. On the leader it moves `applied` along the chain; on other members it replays
// change sets, many of them as one version. A backlog beyond its memory is not kept, but read from the log when its
// turn comes. Apply role, except enqueue.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "env/memory/memory_pool.h"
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
  // The first entries of [first, last], about max_bytes. None: the log has failed, and the member stops.
  virtual std::vector<raft::LogEntry> read_backlog(raft::LogIndex /*first*/, raft::LogIndex /*last*/,
                                                   uint64_t /*max_bytes*/) {
    return {};
  }
  // Whether a replay should wait for a checkpoint to free memory.
  virtual bool replay_should_wait() const { return false; }
  // Reads the pages that a replay of the entries needs, and then calls `done` on any role.
  virtual void prefetch(std::shared_ptr<const std::vector<raft::LogEntry>> /*entries*/, std::function<void()> done) {
    done();
  }
};

class Applier {
 public:
  static constexpr size_t kMaxBatchBytes = 8 << 20;

  // newest_format: the newest entry format that can be applied. backlog: outlives this; null: no limit.
  Applier(Chain& chain, ApplierHost& host, env::RoleHandle role, FormatVersion newest_format = kNewestFormat,
          env::MemoryPool* backlog = nullptr);
  ~Applier();

  void enqueue(std::vector<raft::LogEntry> entries);  // any role, in log order
  // Discards the queue and the entry at which applying stopped: a snapshot supersedes them.
  void clear();
  // Opens the chain if it may open now.
  void poke();

 private:
  void run();
  void run_after(env::Duration delay);
  std::vector<raft::LogEntry> take_batch(bool is_cold);
  void apply_batch(const std::vector<raft::LogEntry>& batch);
  bool has_backlog();
  void drop_backlog();
  // Applies the first *end entries, and lowers *end if they change too many pages. Returns the position of an entry
  // that cannot be applied, and why.
  std::optional<std::pair<size_t, Error>> apply_first(const std::vector<raft::LogEntry>& batch, size_t* end);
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
  std::deque<raft::LogEntry> queue_ ABSL_GUARDED_BY(mutex_);
  env::MemoryShare memory_ ABSL_GUARDED_BY(mutex_);  // of queue_
  // The entries after those of queue_. A first of 0: there are none.
  raft::LogIndex first_in_log_ ABSL_GUARDED_BY(mutex_) = 0, last_in_log_ ABSL_GUARDED_BY(mutex_) = 0;
  std::atomic<bool> scheduled_{false};

  // apply role
  bool stopped_ = false;                                            // at an entry that cannot be applied
  std::unique_ptr<ForkWriter> replay_;                              // not sealed yet
  std::shared_ptr<const std::vector<raft::LogEntry>> prefetching_;  // the next batch, while its pages are read
  std::vector<raft::LogEntry> rest_of_batch_;                       // precedes queue_, and has been prefetched
  size_t replay_bytes_ = 0;
  uint64_t sealed_page_bytes_ = 0;   // in the current batch
  env::Duration paused_{0};          // for memory, since the last batch
  raft::LogIndex replay_index_ = 0;  // last entry in replay_
  raft::Term replay_term_ = 0;
  std::vector<AppliedChange> changes_;
};

}  // namespace graft::replication
