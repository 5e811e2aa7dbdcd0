#pragma once

// Learns which reads of a statement are overwritten later in the same transaction. The next transaction reserves such a
// read as an intent to write, like SQL's SELECT FOR UPDATE, so that a second reader waits instead of failing later. A
// wrong prediction costs a wait or a retry, but never a wrong result (ADR 0008).
//
// The prediction has two levels. A statement's lesson says which kinds of its reads get overwritten. A score for each
// single read then exempts data that is only ever read, such as a tenant's node or a popular article.

#include <cstdint>
#include <span>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "graph/read/read_set.h"

namespace graft::replication {

// One statement of a transaction, with the data that it was the first to read and has not written itself.
struct StatementReads {
  uint64_t key = 0;  // a hash of the user, the database, the statement's shape and the previous statement's shape
  bool precedes_writes = false;  // the transaction had no changes after this statement
  std::vector<graph::LoggedRead> reads;
  std::vector<uint32_t> intents;  // positions in `reads`
};

// Thread-safe.
class WritePredictor {
 public:
  static constexpr size_t kLessonsPerGeneration = 4096;

  // Whether the statement's transactions usually go on to write.
  bool expects_write(uint64_t key);
  // Sets statement->intents. Returns true if there are any, or if expects_write().
  bool predict(StatementReads* statement);

  struct Outcome {
    bool is_complete = true;     // false: the transaction was cut short, and might have written more
    bool was_contended = false;  // the transaction has waited, or has been waited for
  };
  void learn(std::span<const StatementReads> statements, const graph::WriteSet& written, Outcome outcome);
  // A muted statement predicts nothing, but goes on learning.
  void set_muted(std::span<const StatementReads> statements, bool muted);

 private:
  // The share of the recent transactions in which something happened, as an exponential moving average.
  struct Rate {
    void add(bool happened) { value += ((happened ? 1.0F : 0.0F) - value) / 8; }
    float value = 1;
  };
  struct KindLesson {
    uint64_t kind = 0;
    Rate overwritten;
    Rate scores_misled{0};  // a read was overwritten although its score was negative
  };
  struct Lesson {
    Rate writes;
    std::vector<KindLesson> kinds;
    bool is_muted = false;
    bool expects_write() const { return !is_muted && writes.value >= 0.75F; }
  };
  struct Score {
    uint32_t tag = 0;
    int8_t value = 0;
  };

  Lesson* find(uint64_t key, bool adds) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int8_t& score_of(uint64_t key, uint64_t term) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void learn_kind(KindLesson& lesson, const StatementReads& statement, const graph::WriteSet& written, Outcome outcome)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  // A lesson that is used moves to the young generation. When that is full, the old generation is forgotten.
  std::unordered_map<uint64_t, Lesson> young_ ABSL_GUARDED_BY(mutex_), old_ ABSL_GUARDED_BY(mutex_);
  std::vector<Score> scores_ ABSL_GUARDED_BY(mutex_);  // a direct-mapped cache
};

// The reads and intents of one explicit transaction. Used by one thread at a time.
class TransactionIntents {
 public:
  explicit TransactionIntents(WritePredictor& predictor) : predictor_(predictor) {}

  void begin_statement(uint64_t shape);
  bool expects_write() { return predictor_.expects_write(current_.key); }
  // Call after each run of the current statement. Returns true if the transaction should reserve its reads.
  bool predict(std::vector<graph::LoggedRead> reads, const graph::WriteSet& written);
  void add_current_to(graph::WriteSet* written) const;
  void add_all_to(graph::WriteSet* written) const;

  void learn(const graph::WriteSet& written, WritePredictor::Outcome outcome);  // only the first call counts
  void set_muted(bool muted) { predictor_.set_muted(earlier_, muted); }         // call after learn()

 private:
  void keep_current();

  WritePredictor& predictor_;
  StatementReads current_;
  std::vector<StatementReads> earlier_;
  size_t earlier_size_ = 0;
  uint64_t last_shape_ = 0;
  bool has_learned_ = false;
};

}  // namespace graft::replication
