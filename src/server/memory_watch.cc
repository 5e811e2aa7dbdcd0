#include "server/memory_watch.h"

#include <algorithm>

#include "env/heap.h"

namespace graft::server {
namespace {

constexpr env::Duration kMemoryLookInterval = std::chrono::milliseconds(100);
// A shortage is often over within moments, because the statement that caused it has failed.
constexpr int kLooksAfterShortage = 150;

}  // namespace

void MemoryWatch::start() {
  services_.watch.post_after(kMemoryLookInterval, [this] {
    look();
    start();
  });
}

// A limit of one statement or one database is no problem of the member.
void MemoryWatch::report_shortage(bool under_pressure) {
  const bool statements_refused = services_.tenants.has_hit_shared_limit();
  if (under_pressure || statements_refused) {
    looks_until_clear_ = kLooksAfterShortage;
    services_.problems.raise(
        replication::ProblemKind::kMemory,
        statements_refused
            ? "statements were refused memory, because total_query_memory_mb or memory_limit_mb was reached"
            : "the process needs more than 90% of memory_limit_mb");
  } else if (looks_until_clear_ > 0) {
    --looks_until_clear_;
  } else {
    services_.problems.clear(replication::ProblemKind::kMemory);
  }
}

void MemoryWatch::look() {
  const replication::MemoryBudget& budget = services_.budget;
  if (services_.anonymous_bytes != nullptr) {
    const uint64_t held = services_.anonymous_bytes(), charged = budget.process.used() - uncharged_.bytes();
    uncharged_.force(held - std::min(held, charged));
  }
  const bool tight = budget.is_tight();
  // Drop caches only if returning the allocator's free memory in the previous round was not enough.
  const bool drops_caches = std::exchange(was_tight_, tight) && budget.is_under_pressure();
  report_shortage(drops_caches);
  if (!tight || freeing_.exchange(true)) return;
  services_.worker.post([this, drops_caches] {
    if (drops_caches) services_.drop_caches();
    env::return_free_memory();
    freeing_ = false;
  });
}

}  // namespace graft::server
