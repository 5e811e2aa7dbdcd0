#pragma once

// Counts the clients' work on the leader, so that a planned handover can wait for the work that cannot move to the next
// leader. Each piece of work declares its kind with a ticket. Thread-safe.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include <absl/container/flat_hash_map.h>

#include "base/mutex.h"
#include "replication/commit/handover_record.h"

namespace graft::replication {

enum class WorkKind : uint8_t {
  kMovable,     // no handover waits for it
  kRepeatable,  // it would have to run again, so a handover waits for it if it began before that handover
  kCommit,      // of a small transaction
  kBound,       // it cannot move
  kArrival,     // a transaction that held data on the former leader is being repeated here
};

// Whether a transaction that holds no other data holds intents. A handover gives such a transaction a brief time to
// write, because intents do not move.
enum class Intents : uint8_t {
  kNone,
  kFirst,  // of its first statement, whose answer the client has not got yet
  kHeld,
};

inline constexpr graph::DatabaseNo kUnknownDatabase = UINT32_MAX - 1;

struct Work {
  WorkKind kind = WorkKind::kBound;
  bool is_new = true;        // nobody can be waiting for it yet, so holding it back causes no deadlock
  bool has_written = false;  // or locked, in an open transaction that can move
  bool is_arriving = false;  // a statement of a transaction that has a ticket of kArrival
  Intents intents = Intents::kNone;
  graph::DatabaseNo database = kUnknownDatabase;
  bool has_lost_data = false;  // to a waiting writer

  // The client's member moves such a transaction as soon as it knows the next leader.
  bool holds_data() const { return has_written && !has_lost_data; }
};

class RunningWork;

class WorkTicket {
 public:
  WorkTicket() = default;  // no handover waits for this ticket
  WorkTicket(WorkTicket&&) noexcept = default;
  WorkTicket& operator=(WorkTicket other) noexcept;
  ~WorkTicket();
  // Whether a handover has waited so long for this work that the work should give way if its client is silent.
  bool is_overdue() const;
  // These change the declaration of work that has been admitted.
  void set_database(graph::DatabaseNo database);
  void set_lost_data(bool has_lost_data);

 private:
  friend class RunningWork;
  std::shared_ptr<RunningWork> issuer_;
  Work work_;
  uint64_t epoch_ = 0;
};

class RunningWork : public std::enable_shared_from_this<RunningWork> {
 public:
  // Returns nullopt while such work is held back.
  std::optional<WorkTicket> issue(Work work);

  // ---- the steps of a handover, in their order
  void mark_present_work();  // and holds back nothing
  bool has_present_work() const;
  void hold_new_bound_work();  // and first intents, once no bound work is left
  bool has_bound_work() const;
  bool has_intents() const;
  // Holds back all work, and returns true. Without force, it does nothing while bound work is running.
  bool close(bool force);
  bool has_commits() const;
  bool has_writers() const;      // tickets with has_written
  HolderCounts holders() const;  // the tickets with holds_data()
  void set_overdue();
  void open();  // ends the handover

  // ---- on a new leader
  // Holds back all statements but those of arriving transactions, so that these get their data back before others can
  // change it. For a database, that ends when as many tickets of kArrival have been returned as expect_arrivals() says.
  void await_arrivals();
  void expect_arrivals(HolderCounts holders);  // has no effect after stop_awaiting_arrivals()
  void stop_awaiting_arrivals();
  struct Arrivals {
    uint64_t under_way = 0;
    uint64_t awaited = 0;  // those under way too; UINT64_MAX: the number is not known yet
  };
  Arrivals arrivals() const;

 private:
  friend class WorkTicket;
  enum class Stage : uint8_t { kOpen, kHoldsNewBoundWork, kClosed };
  static bool is_awaited(WorkKind kind) { return kind == WorkKind::kRepeatable || kind == WorkKind::kBound; }
  bool admits(const Work& work) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void count(const Work& work, int change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void amend(WorkTicket& ticket, const Work& work);
  void take_back(const WorkTicket& ticket);

  mutable Mutex mutex_;
  Stage stage_ ABSL_GUARDED_BY(mutex_) = Stage::kOpen;
  bool overdue_ ABSL_GUARDED_BY(mutex_) = false;
  std::array<uint64_t, static_cast<size_t>(WorkKind::kArrival) + 1> open_ ABSL_GUARDED_BY(mutex_) = {};  // by kind
  uint64_t writers_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::flat_hash_map<graph::DatabaseNo, uint64_t> holders_ ABSL_GUARDED_BY(mutex_);  // has no count of 0
  uint64_t holders_of_intents_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t epoch_ ABSL_GUARDED_BY(mutex_) = 0;    // counts the calls of mark_present_work()
  uint64_t present_ ABSL_GUARDED_BY(mutex_) = 0;  // awaited tickets of earlier epochs
  // The transactions that have not arrived yet. Nullopt: the handover's record has not been read.
  std::optional<HolderCounts> awaited_ ABSL_GUARDED_BY(mutex_) = HolderCounts();
};

}  // namespace graft::replication
