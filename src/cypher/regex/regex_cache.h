#pragma once

// An LRU cache of idle compiled patterns. A caller takes an entry out and puts it back after use, so threads never
// share a matcher, and a pattern may be cached more than once. Thread-safe.

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/mutex.h"
#include "cypher/regex/regex.h"

namespace graft::cypher {

class RegexCache {
 public:
  struct Entry {
    std::string key;
    std::unique_ptr<Regex> regex;
    size_t bytes = 0;
  };

  RegexCache(size_t max_entries, size_t max_bytes) : max_entries_(max_entries), max_bytes_(max_bytes) {}
  static RegexCache& of_process();

  Entry take(std::string key);     // on a miss, the entry's regex is null
  void put(Entry entry) noexcept;  // discards an entry larger than a quarter of the cache
  uint64_t misses() const;

 private:
  using Entries = std::list<Entry>;
  using Places = std::unordered_multimap<std::string_view, Entries::iterator>;
  void move_out(Places::iterator place, Entries* to) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t max_entries_, max_bytes_;
  mutable Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);  // the oldest first
  Places places_ ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t misses_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace graft::cypher
