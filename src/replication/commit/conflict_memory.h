#pragma once

// Which statements have lost conflicts lately, and what their next runs reserve from the start (reservations.h).

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>

#include "env/clock.h"
#include "graph/read/read_set.h"

namespace graft::replication {

// What one run has read and written.
struct Footprint {
  graph::ReadSet read;
  graph::WriteSet written;
  size_t size() const { return read.size() + written.size(); }
};

// What is reserved.
struct Extent {
  enum class Width : uint8_t { kExact, kOutline, kDatabase };
  Width width = Width::kExact;
  std::shared_ptr<const Footprint> footprint;  // of the last run; may be null
  graph::Outline read, written;                // of all runs so far
};

// By Requester::statement. Not thread-safe.
class ConflictMemory {
 public:
  // Longer than the pause before a driver's retry.
  static constexpr env::Duration kKept = std::chrono::seconds(10);
  // A smaller run is cheaper to repeat than to wait for. In terms.
  static constexpr size_t kCostlyRun = 1000;
  static constexpr uint32_t kMaxRunsAhead = 16;
  static constexpr size_t kMaxStatements = 1024, kMaxBytes = 64 << 20;

  // A client has got a conflict. Its retry cannot be told from other transactions that begin with the same statement,
  // so they all reserve more than it did. began_with: the width that it had from the start.
  void note_failure(uint64_t statement, const Extent& extent, Extent::Width began_with, env::Duration now);

  struct Commit {
    std::shared_ptr<const Footprint> footprint;
    bool recalled = false;  // it had reserved from the start
    bool waited = false;
    bool lost = false;  // a run was wasted
  };
  void note_commit(uint64_t statement, const Commit& commit, env::Duration now);

  // Null: the run is optimistic.
  std::optional<Extent> recall(uint64_t statement, env::Duration now);
  void forget_old(env::Duration now);
  bool empty() const { return lessons_.empty(); }

 private:
  struct Lesson {
    graph::Outline read, written;
    env::Duration outline_until{0}, database_until{0}, kept_until{0};
    std::shared_ptr<const Footprint> last;  // of the last commit
    size_t last_bytes = 0;
    uint32_t lost_in_a_row = 0;  // optimistic runs
    uint32_t runs_ahead = 0;     // that reserve `last`, before one is optimistic again
  };
  Lesson* find_or_add(uint64_t statement);
  void keep_last(Lesson& lesson, std::shared_ptr<const Footprint> footprint);

  std::unordered_map<uint64_t, Lesson> lessons_;
  size_t bytes_ = 0;
};

}  // namespace graft::replication
