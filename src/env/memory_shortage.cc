#include "env/memory_shortage.h"

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "base/check.h"
#include "env/heap.h"

namespace graft::env {
namespace {

constexpr size_t kReserveBytes = 64 << 20;
constexpr auto kPause = std::chrono::milliseconds(5);
constexpr auto kLongestShortage = std::chrono::seconds(30);
constexpr auto kBriefWait = std::chrono::milliseconds(500);
constexpr auto kShortAfterwards = std::chrono::milliseconds(200);

using SteadyClock = std::chrono::steady_clock;
std::atomic<SteadyClock::rep> last_wait{0};  // 0: never

thread_local bool is_expendable = false, waits_briefly = false;
thread_local SteadyClock::time_point last_pause, short_since;

// Successive pauses are one shortage, though allocations between them may have succeeded.
void pause() {
  const auto now = SteadyClock::now();
  if (now - last_pause > 4 * kPause) short_since = now;
  const bool memory_comes_back = now - short_since < kLongestShortage;
  GRAFT_CHECK(memory_comes_back);
  last_wait.store(now.time_since_epoch().count(), std::memory_order_relaxed);
  use_heap_reserve();
  std::this_thread::sleep_for(kPause);
  last_pause = SteadyClock::now();
}

// Operator new calls this until the allocation succeeds.
void on_shortage() {
  if (is_expendable && !waits_briefly) throw std::bad_alloc();
  pause();
  if (is_expendable && last_pause - short_since > kBriefWait) {
    last_pause = {};
    throw std::bad_alloc();
  }
}

void handle_shortage() {
  const std::new_handler handler = std::get_new_handler();
  if (handler == nullptr) throw std::bad_alloc();
  handler();
}

}  // namespace

void wait_for_memory_when_short() {
  make_heap_reserve(kReserveBytes);
  std::set_new_handler(on_shortage);
}

void wait_briefly_for_memory_here() { waits_briefly = true; }

bool memory_is_short() {
  const SteadyClock::rep last = last_wait.load(std::memory_order_relaxed);
  return last != 0 && SteadyClock::now().time_since_epoch() - SteadyClock::duration(last) < kShortAfterwards;
}

void* allocate(size_t bytes) {
  while (true) {
    if (void* memory = std::malloc(bytes)) return memory;
    handle_shortage();
  }
}

void* reallocate(void* memory, size_t bytes) {
  while (true) {
    if (void* moved = std::realloc(memory, bytes)) return moved;
    handle_shortage();
  }
}

bool wait_for_memory() noexcept {
  if (is_expendable || std::get_new_handler() != on_shortage) return false;
  pause();
  return true;
}

// Not inline: a fiber may resume on another thread, whose variable has another address.
Expendable::Expendable(bool expendable) : outer_(std::exchange(is_expendable, expendable)) {}
Expendable::~Expendable() { is_expendable = outer_; }

}  // namespace graft::env

// For the allocator of the Rust crates (raft/core/src/allocator.rs). Returns 1 if the allocation should be retried.
extern "C" int32_t graft_wait_for_memory() { return graft::env::wait_for_memory() ? 1 : 0; }
