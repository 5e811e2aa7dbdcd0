#pragma once

// Hierarchical memory accounting. Pools form a tree, and a charge to a pool also counts in its ancestors (ADR 0026).

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/error.h"

namespace graft::env {

// The parts of a pool's out-of-memory message. The strings must outlive the pool.
struct PoolWording {
  std::string_view holders = "All queries together";  // the message's subject, in the plural
  std::string_view setting = "total_query_memory_mb";
  std::string_view remedy = "Run fewer at once, or raise the limit.";
};

// A counter of bytes in use, with a limit. Thread-safe and lock-free.
//
// To keep one large consumer from starving small ones, a full pool still accepts charges from a descendant that uses at
// most 1/16 of the pool's limit. Together these charges may exceed the limit by 1/8. The root pool does not cap the
// excess, because the root may be full of memory that refusing a charge would not free.
class MemoryPool {
 public:
  static constexpr uint64_t kUnlimited = uint64_t{1} << 62;
  static constexpr uint64_t kSmallHolderParts = 16, kReserveParts = 8;

  // `parent` must outlive this pool, and is null for a root pool.
  explicit MemoryPool(uint64_t limit_bytes = kUnlimited, MemoryPool* parent = nullptr, PoolWording wording = {})
      : parent_(parent), wording_(wording), limit_(limit_bytes) {}

  // The memory account of one transaction: the sum of its changes, running statements and unread rows. The account has
  // no limit of its own, and is checked to be empty when it closes.
  static std::shared_ptr<MemoryPool> open_account(MemoryPool* database);

  // Charges this pool and its ancestors. If a limit forbids that, charges nothing, sets *refuser to the pool with that
  // limit, and returns false.
  bool try_charge(uint64_t bytes, const MemoryPool** refuser = nullptr);
  void force(uint64_t bytes);  // charges regardless of limits, e.g. for memory that is already allocated
  void release(uint64_t bytes);

  void set_limit(uint64_t bytes);  // existing charges stay, even above the new limit
  uint64_t limit() const { return limit_.load(std::memory_order_relaxed); }
  uint64_t lowest_limit() const;  // among this pool and its ancestors
  // The size at which a consumer that now holds `own` bytes should spill to disk. The result shrinks faster than the
  // free memory of this pool and its ancestors, which leaves memory for later consumers.
  uint64_t fair_share(uint64_t own) const;
  uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  bool is_full() const { return used() > limit(); }
  MemoryPool* parent() const { return parent_; }

  // The number of refused charges to this pool and its descendants.
  uint64_t refusals() const { return refusals_.load(std::memory_order_relaxed); }
  // Whether this pool's own limit has caused a refusal since the last call.
  bool has_refused() { return has_refused_.exchange(false, std::memory_order_relaxed); }
  // The error to report after this pool has refused a charge. `what` names the allocation: "a row of this size".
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

// A resizable charge to a pool, which the destructor releases. Not thread-safe.
class MemoryShare {
 public:
  explicit MemoryShare(MemoryPool* pool) : pool_(unowned(pool)) {}  // null: there is no limit
  static MemoryShare of(std::shared_ptr<MemoryPool> account);       // the share keeps the account alive
  ~MemoryShare() { force(0); }
  MemoryShare(MemoryShare&& other) noexcept { *this = std::move(other); }
  MemoryShare& operator=(MemoryShare&& other) noexcept;

  // Returns false, and keeps the old size, if the pool or one of its ancestors refuses the charge.
  bool resize(uint64_t bytes);
  void force(uint64_t bytes);  // resizes regardless of limits
  // Moves the charge to `pool`. Returns false, and changes nothing, if that pool refuses the charge.
  bool move_to(std::shared_ptr<MemoryPool> pool);
  const MemoryPool* pool() const { return pool_.get(); }

  uint64_t bytes() const { return bytes_; }
  uint64_t limit() const { return pool_ == nullptr ? MemoryPool::kUnlimited : pool_->limit(); }
  // The error to report. Call only after resize() or move_to() has returned false.
  Error refusal(std::string_view what) const { return refuser_->refusal(what); }

 private:
  std::shared_ptr<MemoryPool> pool_;
  const MemoryPool* refuser_ = nullptr;
  uint64_t bytes_ = 0;
};

}  // namespace graft::env
