#pragma once

// Remembers recent conflicts, so that a client's retry, or the next run of a costly statement, gets more protection
// than an ordinary write (reservations.h).
//
// Drivers do not mark a retry. A transaction counts as the retry of a failure if it began later, with the same first
// statement, and if one of these holds:
//  - No transaction with that first statement has committed since the failure.
//  - The statement has the same parameters, and no transaction with those has committed since.
//  - The transaction reads the data that the failed one had to compete for.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>

#include "env/clock.h"
#include "graph/read/read_set.h"

namespace graft::replication {

// The read set and write set of one run of a statement or transaction. The write set includes the intents.
struct Footprint {
  graph::ReadSet read;
  graph::WriteSet written;
  size_t size() const { return read.size() + written.size(); }
};

// The labels, types, property keys and indexes that all runs of a write have used, regardless of entity.
struct Outlines {
  graph::Outline read, written;
  void add(const graph::Outline& more_read, const graph::Outline& more_written) {
    read.add(more_read);
    written.add(more_written);
  }
};

// The data that a reservation covers: the exact read set, its outline, or the whole database.
struct Extent {
  enum class Width : uint8_t { kExact, kOutline, kDatabase };
  Width width = Width::kExact;
  std::shared_ptr<const Footprint> footprint;  // may be null
  bool is_last_attempt = false;  // last attempts run one at a time, so that each can win all of its deadlocks
};

// Not thread-safe.
class ConflictMemory {
 public:
  // How long a conflict is remembered. Must exceed a driver's back-off before a retry.
  static constexpr env::Duration kKept = std::chrono::seconds(10);
  static constexpr int kMaxFailures = 2;  // of one transaction
  // A run with a smaller Footprint::size() is cheaper to repeat than to make other writers wait for.
  static constexpr size_t kCostlyRun = 1000;
  static constexpr uint32_t kMaxRunsAhead = 16;
  static constexpr size_t kMaxStatements = 1024, kMaxBytes = 64 << 20;

  struct Attempt {
    uint64_t statement = 0, parameters = 0;  // see Requester
    uint64_t failures_before = 0;            // failures_noted() when the attempt began
    // The transaction could move to a newer version after each statement. Its retry can then reserve data as it goes.
    // Any other transaction has to reserve a wide extent before it begins.
    bool is_repeatable = false;
  };

  struct Loss {
    const graph::ReadSet& read;
    graph::TermSet contested;  // the part of `read` that has changed, or that the transaction meant to change
    const Outlines& outlines;
    bool was_protected = false;  // the attempt failed although all its reads were reserved throughout
  };
  // Records that a client received a conflict error.
  void note_failure(const Attempt& attempt, Loss loss, env::Duration now);
  uint64_t failures_noted() const { return failures_noted_; }

  struct Commit {
    std::shared_ptr<const Footprint> footprint;
    bool recalled = false;  // the write started with a reservation from recall()
    bool lost = false;      // at least one run had a conflict
  };
  void note_commit(const Attempt& attempt, const Commit& commit, env::Duration now);

  struct Standing {
    int failures = 0;                  // how often the transaction seems to have failed, judging by its reads so far
    bool may_be_last_attempt = false;  // as further reads may show
  };
  Standing standing(const Attempt& attempt, const graph::ReadSet& read) const;
  // The extent to reserve before the first run, or nullopt. A wide extent's outlines are added to *outlines.
  std::optional<Extent> recall(const Attempt& attempt, Outlines* outlines);
  void forget_old(env::Duration now);
  bool empty() const { return lessons_.empty(); }

 private:
  struct Failure {
    uint64_t number = 0, parameters = 0;
    env::Duration kept_until{0};
    int count = 1;  // including the same transaction's earlier failures
    graph::TermSet contested;
    bool matches_statement = true, matches_parameters = true;  // the first two rules at the top of this file
    bool needs_width = false;
    bool has_varying_parameters = false;

    bool precedes(const Attempt& attempt) const { return number <= attempt.failures_before; }
    bool matches_from_start(const Attempt& attempt) const;
    bool is_repeated_by(const Attempt& attempt, const Loss& loss) const;
    void note_commit(const Attempt& attempt);
    void merge(const Failure& other);
  };
  struct Lesson {
    std::deque<Failure> failures;  // oldest first
    Outlines outlines;             // of the failures that need width
    env::Duration kept_until{0};
    std::shared_ptr<const Footprint> last;  // the footprint of the statement's last commit
    size_t last_bytes = 0;
    uint32_t lost_in_a_row = 0;  // consecutive costly optimistic runs that had a conflict
    uint32_t runs_ahead = 0;     // how many more runs reserve `last` before one runs optimistically again
  };
  Lesson* find_or_add(uint64_t statement);
  void keep_last(Lesson& lesson, std::shared_ptr<const Footprint> footprint);

  std::unordered_map<uint64_t, Lesson> lessons_;
  size_t bytes_ = 0;
  uint64_t failures_noted_ = 0;
};

}  // namespace graft::replication
