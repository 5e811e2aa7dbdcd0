#pragma once

// Tracks the statements that recently had conflicts, so that their next runs can reserve data before they start instead
// of running optimistically (reservations.h).

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>

#include "env/clock.h"
#include "graph/read/read_set.h"

namespace graft::replication {

// The read set and write set of one run of a statement or transaction.
struct Footprint {
  graph::ReadSet read;
  graph::WriteSet written;
  size_t size() const { return read.size() + written.size(); }
};

// The scope of a reservation: the exact read set, its outline (the labels, types, property keys and indexes, regardless
// of entity), or the whole database.
struct Extent {
  enum class Width : uint8_t { kExact, kOutline, kDatabase };
  Width width = Width::kExact;
  std::shared_ptr<const Footprint> footprint;  // the last run's read and write sets; may be null
  graph::Outline read, written;                // the union of the outlines of all runs so far
};

// The recent conflicts of each statement, keyed by Requester::statement. Not thread-safe.
class ConflictMemory {
 public:
  // How long a conflict is remembered. Must exceed a driver's back-off before a retry.
  static constexpr env::Duration kKept = std::chrono::seconds(10);
  // A run with a smaller Footprint::size() is cheaper to repeat than to make other writers wait for.
  static constexpr size_t kCostlyRun = 1000;
  static constexpr uint32_t kMaxRunsAhead = 16;
  static constexpr size_t kMaxStatements = 1024, kMaxBytes = 64 << 20;

  // Records that a client received a conflict error. The client's retry cannot be distinguished from other transactions
  // that begin with the same statement, so all of them get a wider reservation. `began_with` is the width with which
  // the failed transaction started.
  void note_failure(uint64_t statement, const Extent& extent, Extent::Width began_with, env::Duration now);

  struct Commit {
    std::shared_ptr<const Footprint> footprint;
    bool recalled = false;  // the write started with a reservation from recall()
    bool waited = false;
    bool lost = false;  // at least one run had a conflict
  };
  void note_commit(uint64_t statement, const Commit& commit, env::Duration now);

  // The extent to reserve before running the statement, or nullopt to run it optimistically.
  std::optional<Extent> recall(uint64_t statement, env::Duration now);
  void forget_old(env::Duration now);
  bool empty() const { return lessons_.empty(); }

 private:
  struct Lesson {
    graph::Outline read, written;
    env::Duration outline_until{0}, database_until{0}, kept_until{0};
    std::shared_ptr<const Footprint> last;  // the footprint of the statement's last commit
    size_t last_bytes = 0;
    uint32_t lost_in_a_row = 0;  // consecutive costly optimistic runs that had a conflict
    uint32_t runs_ahead = 0;     // how many more runs reserve `last` before one runs optimistically again
  };
  Lesson* find_or_add(uint64_t statement);
  void keep_last(Lesson& lesson, std::shared_ptr<const Footprint> footprint);

  std::unordered_map<uint64_t, Lesson> lessons_;
  size_t bytes_ = 0;
};

}  // namespace graft::replication
