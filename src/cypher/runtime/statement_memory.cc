#include "cypher/runtime/statement_memory.h"

#include <fmt/format.h>

#include "cypher/runtime/query_context.h"
#include "cypher/runtime/spill_space.h"
#include "env/heap.h"
#include "env/memory_shortage.h"

namespace graft::cypher {
namespace {

constexpr size_t kLeastReserveStep = size_t{64} << 10, kLargestReserveStep = size_t{1} << 20;
constexpr uint64_t kLeastBudget = uint64_t{1} << 20;  // with less, operators would spill every few rows

// Memory is reserved in steps, so that the shared pools are rarely accessed.
size_t next_reserve_step(size_t bytes) {
  const size_t step = bytes < 4 * kLargestReserveStep ? kLeastReserveStep : kLargestReserveStep;
  return (bytes / step + 1) * step;
}

}  // namespace

StatementMemory::StatementMemory(const ExecutionOptions& options, StatementMemory* statement)
    : options_(options),
      statement_(statement != nullptr ? *statement : *this),
      share_(options.account != nullptr ? options.account.get() : options.memory_pool) {
  is_helper() ? statement_.share_heap_growth() : enter_thread();
}

void StatementMemory::attach(graph::GraphMutations* transaction) {
  // A transaction's own count leaves out the allocator's overhead, and the statement's rows need memory too.
  constexpr uint64_t kTransactionShare = 3;
  if (transaction != nullptr && transaction->has_own_fork()) {
    const MemoryPool* const charged = transaction->memory().pool();
    if (charged == nullptr || (options_.account != nullptr && charged != options_.account.get())) {
      transaction->charge_to(options_.account != nullptr ? options_.account : env::unowned(options_.memory_pool),
                             options_.memory_budget_bytes / kTransactionShare,
                             options_.spill == nullptr ? nullptr : options_.spill->scratch_for(spill_owner(options_)));
    }
  }
  changes_ = transaction == nullptr ? 0 : transaction->memory().bytes();
}

void StatementMemory::check(const graph::GraphMutations* transaction) {
  changes_in_memory_ = transaction != nullptr && transaction->has_changes() && !transaction->is_huge();
  if (transaction != nullptr) {
    const uint64_t before = changes_;
    changes_.store(transaction->memory().bytes(), std::memory_order_relaxed);
    if (changes_ > before) hand_over(std::min<size_t>(changes_ - before, heap_held()));
  }
  share_heap_growth();
  if (const size_t held = heap_held(); held > reserved() || held + changes_ > options_.memory_budget_bytes)
    reserve(held);
  if (transaction != nullptr) unwrap(transaction->memory_status());
}

uint64_t StatementMemory::budget() const {
  const uint64_t limit = options_.memory_budget_bytes - std::min(options_.memory_budget_bytes, changes_.load());
  if (options_.memory_pool == nullptr) return limit;
  return std::min(limit, std::max(kLeastBudget, options_.memory_pool->fair_share(reserved())));
}

void StatementMemory::reserve(size_t needed) {
  const uint64_t limit = options_.memory_budget_bytes;
  if (needed + changes_ > limit) {
    const char* remedy = "return or sort fewer rows, or aggregate into fewer groups";
    if (options_.spill != nullptr)
      remedy = "lists and paths cannot spill to disk: make them smaller, or raise the limit";
    if (changes_in_memory_) {
      remedy =
          "commit its changes in smaller batches, with CALL { ... } IN TRANSACTIONS outside an explicit transaction; "
          "for a node with very many relationships, delete those first";
    }
    throw_error(ErrorCode::kQueryMemory, fmt::format("The query needs more memory than its limit of {} MiB ({}); {}",
                                                     limit >> 20, options_.memory_setting, remedy));
  }
  const MutexLock lock(statement_.reserving_);
  if (needed <= reserved()) return;
  if (needed > kLargestReserveStep && env::memory_is_short()) throw std::bad_alloc();  // as an allocation would
  const size_t wanted = std::min<size_t>(next_reserve_step(needed), limit - changes_);
  if (!statement_.share_.resize(wanted)) throw_error(statement_.share_.refusal("this query"));
  statement_.reserved_.store(wanted, std::memory_order_relaxed);
  if (options_.report != nullptr) options_.report->note_memory(wanted + changes_);
}

void StatementMemory::share_heap_growth() {
  const int64_t grown = env::thread_heap_bytes() - heap_base_;
  if (!is_helper()) return own_growth_.store(grown, std::memory_order_relaxed);
  if (grown != 0) statement_.helpers_growth_.fetch_add(grown, std::memory_order_relaxed);
  heap_base_ += grown;
}

size_t StatementMemory::heap_held() const {
  int64_t grown = env::thread_heap_bytes() - heap_base_ + statement_.helpers_growth_.load(std::memory_order_relaxed);
  if (is_helper()) grown += statement_.own_growth_.load(std::memory_order_relaxed);
  return grown > 0 ? static_cast<size_t>(grown) : 0;
}

void StatementMemory::enter_thread() { heap_base_ = env::thread_heap_bytes() - static_cast<int64_t>(heap_held_); }

// No helper is running when the statement's own thread leaves.
void StatementMemory::leave_thread() {
  if (is_helper()) return share_heap_growth();
  heap_held_ = heap_held();
  helpers_growth_.store(0, std::memory_order_relaxed);
  share_.force(std::min(reserved(), next_reserve_step(std::max(charged_, heap_held_))));
  reserved_.store(share_.bytes(), std::memory_order_relaxed);
}

}  // namespace graft::cypher
