#include "cypher/regex/regex_cache.h"

#include <new>
#include <utility>

namespace graft::cypher {

RegexCache& RegexCache::of_process() {
  static auto* cache = new RegexCache(4096, size_t{64} << 20);
  return *cache;
}

RegexCache::Entry RegexCache::take(std::string key) {
  const MutexLock lock(mutex_);
  const auto place = places_.find(key);
  if (place == places_.end()) {
    ++misses_;
    return {std::move(key), nullptr, 0};
  }
  Entries taken;
  move_out(place, &taken);
  return std::move(taken.front());
}

void RegexCache::put(Entry entry) noexcept {
  if (entry.bytes > max_bytes_ / 4) return;
  try {
    Entries outside;  // evicted entries are freed after the lock is released
    outside.push_back(std::move(entry));
    const MutexLock lock(mutex_);
    places_.emplace(outside.front().key, outside.begin());
    bytes_ += outside.front().bytes;
    entries_.splice(entries_.end(), outside);
    while (entries_.size() > max_entries_ || bytes_ > max_bytes_) {
      auto oldest = places_.equal_range(entries_.front().key).first;
      while (oldest->second != entries_.begin()) ++oldest;
      move_out(oldest, &outside);
    }
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): its next user compiles it again
  }
}

uint64_t RegexCache::misses() const {
  const MutexLock lock(mutex_);
  return misses_;
}

void RegexCache::move_out(Places::iterator place, Entries* to) {
  bytes_ -= place->second->bytes;
  to->splice(to->end(), entries_, place->second);
  places_.erase(place);
}

}  // namespace graft::cypher
