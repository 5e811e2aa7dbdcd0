#include "server/memory_watch.h"

#include <algorithm>

#include "env/heap.h"

namespace graft::server {
namespace {

constexpr env::Duration kMemoryLookInterval = std::chrono::milliseconds(100);

}  // namespace

void MemoryWatch::start() {
  services_.watch.post_after(kMemoryLookInterval, [this] {
    look();
    start();
  });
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
  if (!tight || freeing_.exchange(true)) return;
  services_.worker.post([this, drops_caches] {
    if (drops_caches) services_.drop_caches();
    env::return_free_memory();
    freeing_ = false;
  });
}

}  // namespace graft::server
