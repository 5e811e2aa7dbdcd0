#pragma once

// A common limit on the memory of all running statements, and the shares taken from it.

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/error.h"

namespace graft::cypher {

// Thread-safe.
class MemoryPool {
 public:
  explicit MemoryPool(uint64_t limit_bytes) : limit_(limit_bytes) {}
  bool take(uint64_t bytes) {
    if (used_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= limit_) return true;
    give_back(bytes);
    refusals_.fetch_add(1, std::memory_order_relaxed);
    return false;
  }
  void give_back(uint64_t bytes) {
    const uint64_t before = used_.fetch_sub(bytes, std::memory_order_relaxed);
    GRAFT_CHECK(before >= bytes);
  }
  uint64_t limit() const { return limit_; }
  uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  uint64_t refusals() const { return refusals_.load(std::memory_order_relaxed); }  // so far
  // The client's error after take() has failed. what: "a row of this size".
  Error refusal(std::string_view what) const {
    return {ErrorCode::kOutOfMemory,
            "All queries together need more memory than their limit of " + std::to_string(limit_ >> 20) +
                " MiB (total_query_memory_mb): there is not enough for " + std::string(what) + "."};
  }

 private:
  const uint64_t limit_;
  std::atomic<uint64_t> used_{0}, refusals_{0};
};

// A holder's part of a pool, given back when the holder is destroyed.
class MemoryShare {
 public:
  explicit MemoryShare(MemoryPool* pool) : pool_(pool) {}  // null: there is no limit
  ~MemoryShare() { resize(0); }
  MemoryShare(const MemoryShare&) = delete;
  MemoryShare& operator=(const MemoryShare&) = delete;
  // False: the pool has too little left; the share keeps its size.
  bool resize(uint64_t bytes) {
    if (pool_ != nullptr && bytes > bytes_ && !pool_->take(bytes - bytes_)) return false;
    if (pool_ != nullptr && bytes < bytes_) pool_->give_back(bytes_ - bytes);
    bytes_ = bytes;
    return true;
  }
  uint64_t bytes() const { return bytes_; }
  Error refusal(std::string_view what) const { return pool_->refusal(what); }  // only after resize() has failed

 private:
  MemoryPool* pool_;
  uint64_t bytes_ = 0;
};

}  // namespace graft::cypher
