#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "base/check.h"
#include "base/mutex.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// The part of a transaction's account that one running statement holds (ADR 0026). Operators charge memory before they
// grow. As a backstop for uncharged allocations, the growth of the thread's heap counts instead if that is more.
// Each helper thread has an object of its own, which counts towards the statement's.
class StatementMemory {
 public:
  // For a helper thread, `statement` is the statement's own StatementMemory. Otherwise it is null.
  StatementMemory(const ExecutionOptions& options, StatementMemory* statement);

  // These three throw kQueryMemory at the statement's limit, and kOutOfMemory when a pool refuses.
  void charge(size_t bytes) {
    if ((charged_ += bytes) > reserved()) reserve(charged_);  // NOLINT(bugprone-assignment-in-if-condition): adds
  }
  void require_room(size_t bytes) { reserve(used() + bytes); }
  void check(const graph::GraphMutations* transaction);  // pass the transaction given to attach()
  void release(size_t bytes) {
    GRAFT_CHECK(bytes <= charged_);
    charged_ -= bytes;
  }

  // The memory that the statement may plan with now, given its limit, its transaction's changes and all pools above.
  // Caches and buffers are sized by this.
  uint64_t budget() const;
  // For operators and caches that can spill or evict. A quarter of the budget stays free for those that cannot.
  bool can_grow(size_t bytes) const { return used() + bytes <= budget() / 4 * 3; }

  size_t reserved() const { return statement_.reserved_.load(std::memory_order_relaxed); }  // thread-safe
  uint64_t with_changes() const { return reserved() + changes_; }                           // thread-safe
  size_t heap_held() const;  // 0 if the allocator does not count; only on the thread that runs the statement
  size_t used() const { return std::max(charged_, heap_held()); }
  // Stops counting heap memory whose ownership has moved elsewhere.
  void hand_over(size_t heap_bytes) { heap_base_ += static_cast<int64_t>(heap_bytes); }

  // Lets the transaction charge its changes to the account. They count against the statement's limit.
  void attach(graph::GraphMutations* transaction);
  void enter_thread();
  void leave_thread();

 private:
  bool is_helper() const { return &statement_ != this; }
  void share_heap_growth();
  void reserve(size_t needed);

  const ExecutionOptions& options_;
  StatementMemory& statement_;
  size_t charged_ = 0;
  std::atomic<uint64_t> changes_{0};  // the bytes charged for the transaction's changes at the last check
  bool changes_in_memory_ = false;    // the transaction has changes, and they have not spilled
  size_t heap_held_ = 0;              // heap_held() when the statement last left a thread
  int64_t heap_base_ = 0;             // the thread's heap counter, minus the statement's usage
  // Heap growth on the statement's thread and on its helpers. Only the sum is meaningful, because one thread often
  // frees memory that another allocated.
  std::atomic<int64_t> own_growth_{0}, helpers_growth_{0};
  Mutex reserving_;
  MemoryShare share_;
  std::atomic<size_t> reserved_{0};  // the size of share_
};

}  // namespace graft::cypher
