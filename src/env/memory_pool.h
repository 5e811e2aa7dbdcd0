#pragma once

// Limits on memory, as a tree: what is charged to a pool is charged to all pools above it (ADR 0026).

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/error.h"

namespace graft::env {

// How a refusal describes a pool. The texts outlive it.
struct PoolWording {
  std::string_view holders = "All queries together";  // a plural
  std::string_view setting = "total_query_memory_mb";
  std::string_view remedy = "Run fewer at once, or raise the limit.";
};

// Thread-safe, and without locks.
//
// A full pool still serves those below it that hold little, so that one large holder cannot starve the others: a pool
// with at most a sixteenth of the limit may exceed it, by an eighth for all of them together. A root has no such bound,
// since it may be full of memory that no refusal gives back.
class MemoryPool {
 public:
  static constexpr uint64_t kUnlimited = uint64_t{1} << 62;
  static constexpr uint64_t kSmallHolderParts = 16, kReserveParts = 8;

  // parent: outlives this pool; null for a root.
  explicit MemoryPool(uint64_t limit_bytes = kUnlimited, MemoryPool* parent = nullptr, PoolWording wording = {})
      : parent_(parent), wording_(wording), limit_(limit_bytes) {}

  // The memory account of one transaction: the sum of its changes, running statements and unread rows. The account has
  // no limit of its own, and is checked to be empty when it closes.
  static std::shared_ptr<MemoryPool> open_account(MemoryPool* database);

  // False: nothing is charged, and *refuser is the pool whose limit is in the way.
  bool try_charge(uint64_t bytes, const MemoryPool** refuser = nullptr);
  void force(uint64_t bytes);  // for memory that is in use already, or cannot be refused
  void release(uint64_t bytes);

  void set_limit(uint64_t bytes);  // what is held stays
  uint64_t limit() const { return limit_.load(std::memory_order_relaxed); }
  uint64_t lowest_limit() const;  // of this pool and those above it
  // How much a holder that has `own` bytes, and can spill, should use at most. That shrinks faster than the free memory
  // of this pool and those above it, so that later holders still find some.
  uint64_t fair_share(uint64_t own) const;
  uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  bool is_full() const { return used() > limit(); }
  MemoryPool* parent() const { return parent_; }

  uint64_t refusals() const { return refusals_.load(std::memory_order_relaxed); }  // so far, here and below
  // Whether this pool's own limit has caused a refusal since the last call.
  bool has_refused() { return has_refused_.exchange(false, std::memory_order_relaxed); }
  // The client's error after this pool has refused. what: "a row of this size".
  Error refusal(std::string_view what) const;

 private:
  bool admits(uint64_t used, uint64_t of_asker) const;

  MemoryPool* const parent_;
  const PoolWording wording_;
  bool is_account_ = false;
  std::atomic<uint64_t> limit_, used_{0}, refusals_{0};
  std::atomic<bool> has_refused_{false};
};

inline std::shared_ptr<MemoryPool> unowned(MemoryPool* pool) { return {std::shared_ptr<void>(), pool}; }

// A holder's part of a pool, given back when the holder is destroyed. One thread at a time.
class MemoryShare {
 public:
  explicit MemoryShare(MemoryPool* pool) : pool_(unowned(pool)) {}  // null: there is no limit
  static MemoryShare of(std::shared_ptr<MemoryPool> account);       // which stays open as long as the share exists
  ~MemoryShare() { force(0); }
  MemoryShare(MemoryShare&& other) noexcept { *this = std::move(other); }
  MemoryShare& operator=(MemoryShare&& other) noexcept;

  // False: a pool has too little left; the share keeps its size.
  bool resize(uint64_t bytes);
  void force(uint64_t bytes);  // a resize that no limit stops
  // False: the other pool has too little left; the share stays where it is.
  bool move_to(std::shared_ptr<MemoryPool> pool);
  const MemoryPool* pool() const { return pool_.get(); }

  uint64_t bytes() const { return bytes_; }
  uint64_t limit() const { return pool_ == nullptr ? MemoryPool::kUnlimited : pool_->limit(); }
  Error refusal(std::string_view what) const { return refuser_->refusal(what); }  // only after a call has failed

 private:
  std::shared_ptr<MemoryPool> pool_;
  const MemoryPool* refuser_ = nullptr;
  uint64_t bytes_ = 0;
};

}  // namespace graft::env
