#pragma once

// Learns which reads of a statement are overwritten later in the same transaction. The next transaction reserves such a
// read as an intent to write, like SQL's SELECT FOR UPDATE, so that a second reader waits instead of failing later.
//
// One overwritten read teaches a lesson, and only harm limits a lesson:
//  - Data that transactions have contended for without writing it is exempt, until one of them writes that data.
//  - After a long wait in vain, a statement has less patience, until one of its contended intents comes true. That
//    happens to a second session inside a transaction, which the transaction's own client waits for.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "base/checksum.h"
#include "base/mutex.h"
#include "env/clock.h"
#include "replication/commit/contention/footprint.h"

namespace graft::replication {

inline uint64_t hash_of_pair(uint64_t first, uint64_t second) {
  return checksum64({reinterpret_cast<const char*>(&second), sizeof(second)}, first);
}

// The lessons of all databases, as small numbers under hashes. TransactionIntents reads and changes them.
class WritePredictor {
 public:
  static constexpr size_t kGeneration = 1 << 15, kAllGenerations = 1 << 20, kMaxDatabases = 4096;
  explicit WritePredictor(env::Duration full_patience) : full_patience_(full_patience) {}

  // For the next leader: the lessons about statements, as far as they fit into one small record. The exemptions of
  // single pieces of data are left out, since nothing that derives from a user's values belongs into a system record.
  std::string encode_lessons();
  void adopt_lessons(std::string_view encoded);

 private:
  friend class TransactionIntents;
  // A lesson that is used moves to the young generation.
  struct Lessons {
    int8_t* find(uint64_t key);
    int8_t& find_or_add(uint64_t key, int8_t first);
    absl::flat_hash_map<uint64_t, int8_t> young, old;
    uint64_t last_use = 0;
  };
  Lessons& make_room(graph::DatabaseNo database) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const env::Duration full_patience_;
  Mutex mutex_;
  std::map<graph::DatabaseNo, Lessons> databases_ ABSL_GUARDED_BY(mutex_);
  uint64_t uses_ ABSL_GUARDED_BY(mutex_) = 0;
};

// The reads and intents of one explicit transaction. Used by one thread at a time.
class TransactionIntents {
 public:
  TransactionIntents(WritePredictor& predictor, graph::DatabaseNo database)
      : predictor_(predictor), database_(database) {}

  void begin_statement(uint64_t key);
  // Call after each run of the current statement. Returns its intents, or null.
  std::shared_ptr<Footprint> predict(const std::vector<graph::LoggedRead>& log, const graph::WriteSet& written);
  bool has_any() const;
  Footprint all() const;                                                  // the intents of all statements
  env::Duration patience() const { return patience_after(vain_waits_); }  // of the current statement

  struct Outcome {
    bool was_contended = false;
    bool shows_harm = false;        // an intent that has not come true was needless
    env::Duration longest_wait{0};  // for one blocker
  };
  void learn(const graph::WriteSet& written, Outcome outcome);  // only the first call counts

 private:
  struct Read {
    graph::LoggedRead data;
    uint64_t statement = 0, lesson = 0;
    int8_t vain_waits = 0;
    bool is_intent = false;
  };
  env::Duration patience_after(int vain_waits) const { return predictor_.full_patience_ / (1 << 2 * vain_waits); }

  WritePredictor& predictor_;
  const graph::DatabaseNo database_;
  std::vector<Read> reads_;
  size_t earlier_reads_ = 0;
  uint64_t last_key_ = 0, statement_ = 0;
  int8_t vain_waits_ = 0;
};

}  // namespace graft::replication
