#pragma once

// Drivers do not mark a retry. A transaction counts as one for as long as it follows the path that a recently failed
// transaction took to its first write. Taking a stranger for a retry only makes the stranger hold its own reads early.

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "base/mutex.h"
#include "env/clock.h"
#include "replication/commit/contention/rules.h"
#include "replication/commit/contention/write_predictor.h"

namespace graft::replication {

// The ages of the failed transactions, by the hash of each beginning of their paths. Thread-safe.
class RecentFailures {
 public:
  static constexpr env::Duration kKept = std::chrono::seconds(20);  // a driver's longest default pause before a retry
  static constexpr size_t kMaxPaths = 1 << 16;

  explicit RecentFailures(const env::Clock& clock) : clock_(clock) {}
  env::Duration now() const { return clock_.monotonic(); }

  void add(const std::vector<uint64_t>& paths, uint64_t age) {
    const MutexLock lock(mutex_);
    if (failures_.size() >= kMaxPaths) failures_.clear();  // the retries that are due then count as first attempts
    last_kept_until_ = now() + kKept;
    for (const uint64_t path : paths) failures_[path] = {age, last_kept_until_.load()};
  }

  std::optional<uint64_t> find(uint64_t path, env::Duration begun) const {
    if (begun >= last_kept_until_.load(std::memory_order_relaxed)) return std::nullopt;
    const MutexLock lock(mutex_);
    const auto found = failures_.find(path);
    if (found == failures_.end() || begun >= found->second.kept_until) return std::nullopt;
    return found->second.age;
  }

 private:
  struct Failure {
    uint64_t age = 0;
    env::Duration kept_until{0};
  };
  const env::Clock& clock_;
  std::atomic<env::Duration> last_kept_until_{env::Duration::min()};
  mutable Mutex mutex_;
  absl::flat_hash_map<uint64_t, Failure> failures_ ABSL_GUARDED_BY(mutex_);
};

// The path of one transaction. Used by one thread at a time.
class Attempt {
 public:
  static constexpr size_t kMaxStatements = 16;  // later statements change nothing
  enum class Match : uint8_t {
    kNone,
    kStatements,  // a failed transaction has run the same statements
    kData,        // and each statement began at the same data. The attempt inherits that transaction's age
  };

  Attempt(RecentFailures& failures, uint64_t age) : failures_(failures), own_age_(age), begun_(failures.now()) {}
  Match match() const { return match_; }
  uint64_t age() const { return match_ == Match::kData ? inherited_age_ : own_age_; }

  void begin_statement(uint64_t key) {
    if (paths_.size() >= 2 * kMaxStatements) return;
    if (paths_.empty()) match_ = Match::kData;
    paths_.push_back(statements_ = hash_of_pair(statements_, key));
    if (match_ != Match::kNone && !failures_.find(statements_, begun_)) match_ = Match::kNone;
    awaits_read_ = true;
  }

  void note_first_read(uint64_t term) {  // only the first call for a statement counts
    if (!std::exchange(awaits_read_, false)) return;
    paths_.push_back(data_ = hash_of_pair(data_ + statements_, term));
    if (match_ != Match::kData) return;
    const std::optional<uint64_t> age = failures_.find(data_, begun_);
    if (!age) return static_cast<void>(match_ = Match::kStatements);
    trace_rule(ContentionRule::kRetry);
    inherited_age_ = *age;
  }

  void note_failure() {
    if (!paths_.empty()) failures_.add(paths_, age());
  }

 private:
  RecentFailures& failures_;
  const uint64_t own_age_;
  const env::Duration begun_;
  uint64_t inherited_age_ = own_age_, statements_ = 0, data_ = 0;
  std::vector<uint64_t> paths_;
  Match match_ = Match::kNone;
  bool awaits_read_ = false;
};

}  // namespace graft::replication
