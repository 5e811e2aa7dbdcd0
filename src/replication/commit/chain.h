#pragma once

// The chain: the sequence of versions that the leader has built on `applied` and proposed, but not yet seen committed.
//
//   closed ──(leader of term T, an entry of T applied, nothing of T in doubt)──> open
//   open ──(leadership lost, a proposal refused, a foreign entry committed)──> closed; head falls back to applied
//
// Invariants
//  1. Only while open does the store have a head beyond applied. Opening happens on the apply role only, so that a
//     version under replay and a version of the lane never grow on the same base.
//  2. items_ are in the order of their marks, each the predecessor of the next, and each has one version in the store,
//     followed by those that released pages after it: they become applied together.
//  3. An item leaves items_ by being committed (front first), or all of them move to the watch at once.
//  4. A watched item's fate is reported once certain: its entry took effect (success), was a no-op or was never
//     appended, or an entry of a later term was applied (kLeadershipLost). After kWatchTime: kUnknownOutcome. The same
//     is reported after kLongestFlight while this member leads: a majority of the logs cannot be written.
//     Another member may tell the fate first (report_outcomes). Success is then reported before it is applied here.
//
// Thread-safe: one mutex around the chain and the store's head, held only briefly. Callbacks run outside it.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "graph/write/transaction.h"
#include "raft/raft_node.h"
#include "replication/commit/envelope.h"
#include "replication/commit/id_allocators.h"
#include "replication/commit/open_forks.h"
#include "replication/commit/pressure/send_window.h"
#include "replication/commit/recent_writes.h"
#include "storage/store.h"

namespace graft::replication {

// The newest applied version and its log position.
struct AppliedPoint {
  storage::VersionRef version;
  raft::LogIndex index = 0;  // the version is the result of all entries up to this one
  raft::Term term = 0;       // of that entry
  ChainMark mark;
};

// One period in which the lane runs. It ends when the chain closes, and with it every transaction that began in it.
struct Leadership {
  // since: the head when it begins.
  explicit Leadership(storage::VersionNo since, std::shared_ptr<env::MemoryPool> write_sets = nullptr)
      : recent_writes(since, forks, std::move(write_sets)) {}

  IdPeriod id_period() const { return {term, number, handovers}; }

  raft::Term term = 0;
  uint64_t number = 0;
  std::atomic<uint64_t> handovers{0};
  IdAllocators ids;
  OpenForks forks;
  RecentWrites recent_writes;
  std::atomic<bool> alive{true};
};

using FateCallback = std::function<void(const Result<raft::LogIndex>&)>;

class Chain {
 public:
  static constexpr env::Duration kWatchTime = std::chrono::seconds(4);
  static constexpr env::Duration kLongestFlight = std::chrono::seconds(15);
  static constexpr size_t kMaxItems = 64;
  static constexpr size_t kMaxBytes = 48 << 20;

  // write_sets: the memory of RecentWrites; null: no limit.
  Chain(std::shared_ptr<storage::Store> store, AppliedPoint applied, const env::Clock& clock,
        std::shared_ptr<env::MemoryPool> write_sets = nullptr);
  ~Chain();

  // ---- any role
  AppliedPoint applied() const;
  std::shared_ptr<storage::Store> store() const;
  TermHistory terms() const;  // of the applied entries, and perhaps of those that are being applied
  // The metadata of a checkpoint or a snapshot of that point.
  storage::CheckpointMeta checkpoint_meta(const AppliedPoint& point) const;
  // A consistent view of the store, applied point and leadership (null while closed). Each may be replaced at any time.
  struct Standing {
    std::shared_ptr<storage::Store> store;
    AppliedPoint applied;
    std::shared_ptr<Leadership> leadership;
    bool is_ahead = false;  // see standing_at_head
  };
  Standing standing() const;
  // Likewise, but with the version and mark of the head in place of the applied ones. The index stays the applied one.
  Standing standing_at_head() const;
  // Calls back when the version with this mark is committed. kLeadershipLost: its leadership has ended.
  void when_applied(const Leadership& leadership, const ChainMark& mark, FateCallback done);
  // Calls back, with the applied index, when the send window has room. Never, if the chain closes first.
  void when_window_has_room(FateCallback done);
  std::shared_ptr<Leadership> leadership() const;  // null while closed
  bool leads_in(raft::Term term) const;
  // Committed entries need no replay, and free few pages.
  bool advances_quickly() const;
  // The applied point, and the envelopes of all in-flight entries after it, in order.
  struct Flight {
    AppliedPoint applied;
    std::vector<std::pair<ChainMark, std::shared_ptr<const std::string>>> envelopes;
  };
  Flight in_flight() const;
  // Stops the lane (leadership lost, or the node fails). Items move to the watch list.
  void close();
  // Fails every waiter with `error` because the node stops serving.
  void abandon(const Error& error);
  // Keeps the lane from starting a batch while leadership is handed over. drained(): nothing is in flight.
  void set_draining(bool draining);
  bool drained() const;
  // Keeps the lane from starting a batch while the members are far behind in applying, or memory is short.
  void set_throttled(bool throttled);
  // The format that the cluster writes, as of `applied`.
  void set_format(FormatVersion format);

  // ---- raft role
  void set_leader(raft::Term term);  // this member leads in `term`: the chain may open
  // The item has certainly not been appended to the log. Closes the chain if the item is in it.
  void refused(const ChainMark& mark, const Error& error);
  void expire(env::Duration allowance = {});     // fails waiters that have timed out; allowance: extends their time
  void adapt_window(env::Duration commit_time);  // see SendWindow
  // Fails the waiters of items that have been in flight for `age`. The items stay. False: there were none.
  bool expire_in_flight(env::Duration age, const Error& error);
  // The final outcome of a term's items: those up to last_number took effect, at `index` or before, and no others.
  struct TermEnd {
    uint64_t last_number = 0;
    raft::LogIndex index = 0;
  };
  std::optional<TermEnd> end_of(raft::Term term) const;  // nullopt: not known here
  std::optional<raft::Term> term_in_doubt() const;       // of the oldest watched item that somebody waits for
  void report_outcomes(raft::Term term, const TermEnd& end);

  // ---- lane role
  enum class Gate { kOpen, kNotLeader, kStarting, kFull };
  struct Batch {
    std::shared_ptr<storage::Store> store;
    std::shared_ptr<Leadership> leadership;
    storage::VersionRef head;
    uint64_t generation = 0;
    ChainMark mark;
    uint64_t predecessor = 0;
    FormatVersion format = kOldestFormat;  // format of the batch's entry
  };
  Gate begin_batch(Batch* batch);
  // Makes `fork` the new head. envelope: the entry proposed for it. Returns nullopt when the chain has been closed
  // meanwhile: the fork is dropped.
  std::optional<storage::VersionNo> append(const Batch& batch, std::unique_ptr<storage::Fork> fork,
                                           std::shared_ptr<const std::string> envelope,
                                           std::vector<FateCallback> waiters);
  // Ends a batch that has nothing to append.
  void end_batch(const Batch& batch);
  // Calls back when the head on which `batch` began is committed (at once if it is already).
  void when_head_applied(const Batch& batch, FateCallback done);
  bool is_current(uint64_t generation) const;

  // ---- apply role
  void begin_term(const TermStart& start);  // the first entry of a term is being applied
  enum class Verdict { kAdvanced, kReplay, kNoOp };
  // Classifies a committed entry. kAdvanced: its version is `applied` now. kReplay: the caller replays it on a fork of
  // `applied` and seals that.
  Verdict judge(raft::LogIndex index, raft::Term term, const Envelope& envelope);
  // Whether the state sums in an entry are those of the version that this member has applied.
  bool sums_apply(raft::Term term, const Envelope& envelope) const;
  // index, term: of the last entry replayed.
  void seal_replay(std::unique_ptr<storage::Fork> fork, raft::LogIndex index, raft::Term term);
  // Discards an unsealed replay. Its entries will go through judge() again.
  void drop_replay();
  // All entries up to index, of whatever kind, have taken effect. Notifies waiters whose outcome is now known.
  void advance_to(raft::LogIndex index, raft::Term term);
  // Opens the chain if possible. Returns true if this call opened it.
  bool try_open();
  // Switches to a store installed from a snapshot. Items whose outcome the snapshot does not determine stay watched.
  void replace_store(std::shared_ptr<storage::Store> store, AppliedPoint applied);
  // Replaces about max_pages pages in memory by their copies in the file, between two batches: this makes a version
  // without a change set, after the newest one in flight. Returns whether more are left, or nothing when a batch is
  // open: then the next batch waits for the next try.
  std::optional<bool> release_clean_pages(size_t max_pages);
  // Likewise for the pages that compaction has found (Store::move_pages). False: a batch is open.
  bool move_pages();
  void cancel_release();  // no retry will follow, so the lane need not wait

 private:
  struct Item {
    ChainMark mark;
    std::shared_ptr<const std::string> envelope;
    uint32_t versions = 1;
    std::vector<FateCallback> waiters;
    env::Duration since{0};   // when it was proposed; later, when watching began
    uint64_t page_bytes = 0;  // that its fork made: about what it replaces
  };
  struct TermChange {  // the first entry of a term that took effect
    ChainMark previous;
    raft::Term term = 0;
    raft::LogIndex index = 0;
  };
  using Calls = std::vector<std::pair<std::vector<FateCallback>, Result<raft::LogIndex>>>;
  static void run(Calls calls);
  bool between_batches_locked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void adopt_version_locked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void detach_locked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void settle_locked(const ChainMark& mark, const Result<raft::LogIndex>& fate, Calls* calls)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const env::Clock& clock_;
  const std::shared_ptr<env::MemoryPool> write_sets_;
  mutable Mutex mutex_;
  std::shared_ptr<storage::Store> store_ ABSL_GUARDED_BY(mutex_);
  AppliedPoint applied_ ABSL_GUARDED_BY(mutex_);
  TermHistory terms_ ABSL_GUARDED_BY(mutex_);
  ChainMark replay_mark_ ABSL_GUARDED_BY(mutex_);       // applied_.mark, or further while a replay is not sealed
  raft::Term leader_term_ ABSL_GUARDED_BY(mutex_) = 0;  // 0: not leader
  std::shared_ptr<Leadership> leadership_ ABSL_GUARDED_BY(mutex_);
  uint64_t generation_ ABSL_GUARDED_BY(mutex_) = 0;   // incremented on every close
  uint64_t last_number_ ABSL_GUARDED_BY(mutex_) = 0;  // of the last item made in leader_term_
  uint64_t predecessor_ ABSL_GUARDED_BY(mutex_) = 0;  // number of the last item in the chain, or of the applied mark
  bool draining_ ABSL_GUARDED_BY(mutex_) = false;
  bool throttled_ ABSL_GUARDED_BY(mutex_) = false;
  FormatVersion format_ ABSL_GUARDED_BY(mutex_) = kOldestFormat;
  bool batch_running_ ABSL_GUARDED_BY(mutex_) = false;
  bool want_pause_ ABSL_GUARDED_BY(mutex_) = false;  // pages are to be released before the next batch
  bool replaying_ ABSL_GUARDED_BY(mutex_) = false;
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  SendWindow window_ ABSL_GUARDED_BY(mutex_);
  std::vector<FateCallback> window_waiters_ ABSL_GUARDED_BY(mutex_);
  std::deque<Item> items_ ABSL_GUARDED_BY(mutex_);
  std::deque<Item> watched_ ABSL_GUARDED_BY(mutex_);             // in order of marks
  std::deque<TermChange> term_changes_ ABSL_GUARDED_BY(mutex_);  // the newest few
  Calls ready_calls_ ABSL_GUARDED_BY(mutex_);                    // known outcomes, for advance_to to report
};

}  // namespace graft::replication
