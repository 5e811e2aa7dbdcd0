#pragma once

// Client transactions that change the same data take turns (ADR 0008). Instead of failing at commit, a transaction
// waits for the other to end before its client sees data that is about to change. Turns are advisory: a transaction
// that does not wait, or times out, proceeds and is validated at commit as usual.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "graph/read/read_set.h"

namespace graft::replication {

// Thread-safe; nothing here blocks. One per replica, used on the leader.
class Turns {
 public:
  static constexpr env::Duration kLongest =
      std::chrono::seconds(1);                      // limit on waiting, and on blocking others while idle
  static constexpr size_t kMaxTransactions = 1024;  // any further transactions do not take turns
  static constexpr size_t kMaxPlaces = 16;          // per transaction
  static constexpr uint32_t kTrials = 16;

  // A data item used by a statement. Exclusive: the client has seen its content. Otherwise the client only knows that a
  // change was made, and two such changes do not conflict.
  struct Place {
    uint64_t id;
    uint64_t reading;  // statement and kind of read; counts as a change if such reads tend to be followed by one
    bool exclusive;
    bool changed;
  };
  enum class Answer : uint8_t {
    kFree,
    kChanged,  // free, but changed since the transaction began
    kTaken,    // held by another transaction: call wait()
  };

  explicit Turns(const env::Clock& clock) : clock_(clock) {}

  uint64_t enter();
  // began: ended() before the transaction's version was chosen. statement: 0, or one that only read and returned rows.
  // Until it is known what follows such a statement, transactions that run it take turns.
  Answer take(uint64_t transaction, const std::vector<Place>& used, uint64_t statement, uint64_t began);
  // Calls back, on any role, when the places that take() refused are free, or after stop_waiting() with the returned
  // number.
  uint64_t wait(uint64_t transaction, std::function<void()> done);
  void stop_waiting(uint64_t wait);
  // unchanged: readings that no change followed.
  void leave(uint64_t transaction, const std::vector<uint64_t>& unchanged);
  uint64_t ended() const;

  // A transaction has changed what it had read in this way.
  void learn(uint64_t reading);

 private:
  struct Transaction {
    std::vector<Place> held, wanted;  // wanted: by its last statement, when that was refused
    std::vector<uint64_t> tried;      // statements
    env::Duration last_use{0};
    std::function<void()> done;  // set while waiting
    uint64_t wait = 0;
  };
  struct Change {
    uint64_t ended = 0;
    env::Duration at{0};
  };

  bool expected(const Place& place) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  uint64_t group(uint64_t place) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void join(const std::vector<Place>& a, const std::vector<Place>& b) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void end_trials(const Transaction& transaction) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool clash(const std::vector<Place>& a, const std::vector<Place>& b) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void hold(Transaction& transaction, const std::vector<Place>& places) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Whether another transaction holds any of them. *waits: one of those is waiting itself.
  bool taken(uint64_t transaction, const std::vector<Place>& places, std::vector<Place>* by, bool* waits) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<std::function<void()>> settle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const env::Clock& clock_;
  mutable Mutex mutex_;
  uint64_t last_transaction_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t last_wait_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t ended_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, Transaction> transactions_ ABSL_GUARDED_BY(mutex_);  // holders and waiters
  std::deque<uint64_t> waiting_ ABSL_GUARDED_BY(mutex_);                  // in arrival order
  std::unordered_map<uint64_t, Change> changes_ ABSL_GUARDED_BY(mutex_);  // latest change per place
  // Per reading: the likelihood that a change follows.
  std::unordered_map<uint64_t, int> learned_ ABSL_GUARDED_BY(mutex_);
  // Per statement: the number of finished transactions that ran it.
  std::unordered_map<uint64_t, uint32_t> trials_ ABSL_GUARDED_BY(mutex_);
  // Places over which transactions clashed count as one.
  std::unordered_map<uint64_t, uint64_t> joined_ ABSL_GUARDED_BY(mutex_);
  env::Duration last_clash_ ABSL_GUARDED_BY(mutex_){0};
};

// One client transaction's handle on Turns. It outlives the forks on which the transaction works.
class Turn {
 public:
  explicit Turn(std::shared_ptr<Turns> turns) : turns_(std::move(turns)), number_(turns_->enter()) {}
  ~Turn();
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  // After a statement. shown: it returned rows.
  Turns::Answer take(std::string_view statement, bool shown, std::vector<graph::Use> uses,
                     const graph::WriteSet& written, uint64_t began);
  uint64_t number() const { return number_; }
  // Before the first statement. Keeps the places and statements of different databases apart.
  void use(graph::DatabaseNo database) { salt_ = database * 0x9e3779b97f4a7c15; }

 private:
  struct Read {
    uint64_t term, reading, place;
    bool shown, changed;
  };
  const std::shared_ptr<Turns> turns_;
  const uint64_t number_;
  uint64_t salt_ = 0;
  std::vector<Read> reads_;  // of earlier statements
};

}  // namespace graft::replication
