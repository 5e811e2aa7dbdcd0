#include "env/heap.h"

#include <jemalloc/jemalloc.h>

#include <atomic>
#include <cstddef>
#include <memory>
#include <new>
#include <vector>

// Null in programs that are not linked with jemalloc.
#pragma weak mallctl

namespace graft::env {
namespace {

std::atomic<unsigned> reserve_arena{0};  // 0: none

struct HeapCounters {
  const uint64_t* taken = nullptr;
  const uint64_t* given_back = nullptr;

  HeapCounters() {
    if (mallctl == nullptr) return;
    const uint64_t *in = nullptr, *out = nullptr;
    size_t size = sizeof(in);
    if (mallctl("thread.allocatedp", &in, &size, nullptr, 0) != 0 ||
        mallctl("thread.deallocatedp", &out, &size, nullptr, 0) != 0)
      return;
    taken = in;
    given_back = out;
  }
};

}  // namespace

int64_t thread_heap_bytes() {
  thread_local const HeapCounters counters;
  return counters.taken == nullptr ? 0 : static_cast<int64_t>(*counters.taken - *counters.given_back);
}

void return_free_memory_in_background() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof(on));
}

void return_free_memory() {
  static_assert(MALLCTL_ARENAS_ALL == 4096);
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

void make_heap_reserve(size_t bytes) {
  unsigned reserve = 0, usual = 0;
  size_t size = sizeof(unsigned);
  if (mallctl == nullptr || mallctl("arenas.create", &reserve, &size, nullptr, 0) != 0 ||
      mallctl("thread.arena", &usual, &size, &reserve, size) != 0)
    return;
  constexpr size_t kPiece = 4 << 20;  // longer ones come from an arena that all threads share
  std::vector<std::unique_ptr<char[]>> pieces(bytes / kPiece);
  for (auto& piece : pieces) piece.reset(new (std::nothrow) char[kPiece]);
  pieces.clear();  // the arena keeps the addresses
  mallctl("thread.arena", nullptr, nullptr, &usual, size);
  reserve_arena = reserve;
}

void use_heap_reserve() {
  unsigned reserve = reserve_arena;
  if (reserve != 0) mallctl("thread.arena", nullptr, nullptr, &reserve, sizeof(reserve));
}

}  // namespace graft::env
