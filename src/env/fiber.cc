#include "env/fiber.h"

#include <pthread.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>

#include "base/check.h"
#include "env/memory_shortage.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#elif defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

namespace graft::env {
namespace {

// Mapping a stack takes as long as a small statement, so each thread keeps a few of the usual size. Like the thread's
// own stack, they hold on to the pages that they have used.
class SpareStacks {
 public:
  // Not inlined: a fiber may change threads, so the address of a thread-local variable must not be kept.
  [[gnu::noinline]] static SpareStacks& of_thread() {
    thread_local SpareStacks spare;
    return spare;
  }
  ~SpareStacks() {
    while (count_ > 0) boost::context::protected_fixedsize_stack().deallocate(stacks_[--count_]);
  }

  boost::context::stack_context take() {
    return count_ > 0 ? stacks_[--count_] : boost::context::protected_fixedsize_stack(Fiber::kStackBytes).allocate();
  }
  bool keep(const boost::context::stack_context& stack) {
    if (count_ == stacks_.size()) return false;
    stacks_[count_++] = stack;
    return true;
  }

 private:
  std::array<boost::context::stack_context, 2> stacks_;
  size_t count_ = 0;
};

// Boost.Context's StackAllocator.
struct FiberStacks {
  size_t bytes;

  boost::context::stack_context allocate() const {
    if (bytes == Fiber::kStackBytes) return SpareStacks::of_thread().take();
    return boost::context::protected_fixedsize_stack(bytes).allocate();
  }
  void deallocate(boost::context::stack_context& stack) const noexcept {
#if defined(__SANITIZE_ADDRESS__)
    // A fiber's first frames never return. ASan would report their red zones when the memory is used again.
    __asan_unpoison_memory_region(static_cast<char*>(stack.sp) - stack.size, stack.size);
#endif
    if (bytes != Fiber::kStackBytes || !SpareStacks::of_thread().keep(stack))
      boost::context::protected_fixedsize_stack().deallocate(stack);
  }
};

thread_local const void* stack_top = nullptr;  // null: the thread's own stack, not yet looked up

// Not inlined: a fiber may change threads, so the address of a thread-local variable must not be kept.
[[gnu::noinline]] const void* exchange_stack_top(const void* top) { return std::exchange(stack_top, top); }

}  // namespace

[[gnu::noinline]] size_t stack_bytes_used() {
  if (stack_top == nullptr) {
    pthread_attr_t attributes;
    if (pthread_getattr_np(pthread_self(), &attributes) != 0) return 0;
    void* lowest = nullptr;
    size_t bytes = 0;
    pthread_attr_getstack(&attributes, &lowest, &bytes);
    pthread_attr_destroy(&attributes);
#if defined(__SANITIZE_THREAD__)
    bytes -= std::min<size_t>(bytes, 1 << 20);  // its thread-local state, which lies at the top
#endif
    stack_top = static_cast<const char*>(lowest) + bytes;
  }
  const auto top = reinterpret_cast<uintptr_t>(stack_top);
  return top - std::min(top, reinterpret_cast<uintptr_t>(__builtin_frame_address(0)));
}

struct Fiber::State {
  std::function<void(Fiber&)> body;
  boost::context::fiber inside;   // while it is suspended
  boost::context::fiber outside;  // while it runs
  const void* top = nullptr;      // of its stack
  bool begun = false, ended = false;
  bool unwinding = false;
#if defined(__SANITIZE_ADDRESS__)
  void* fake_inside = nullptr;
  void* fake_outside = nullptr;
  const void* stack = nullptr;
  size_t stack_bytes = 0;
  const void* caller_stack = nullptr;
  size_t caller_bytes = 0;
#elif defined(__SANITIZE_THREAD__)
  void* own = __tsan_create_fiber(0);
  void* caller = nullptr;
#endif

  // The sanitizers must be told of every switch, before and after.
  void entering() {
#if defined(__SANITIZE_ADDRESS__)
    __sanitizer_start_switch_fiber(&fake_outside, stack, stack_bytes);
#elif defined(__SANITIZE_THREAD__)
    caller = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(own, 0);
#endif
  }
  void entered() {
#if defined(__SANITIZE_ADDRESS__)
    __sanitizer_finish_switch_fiber(fake_inside, &caller_stack, &caller_bytes);
#endif
  }
  void leaving() {
#if defined(__SANITIZE_ADDRESS__)
    __sanitizer_start_switch_fiber(ended ? nullptr : &fake_inside, caller_stack, caller_bytes);
#elif defined(__SANITIZE_THREAD__)
    __tsan_switch_to_fiber(caller, 0);
#endif
  }
  void left() {
#if defined(__SANITIZE_ADDRESS__)
    __sanitizer_finish_switch_fiber(fake_outside, nullptr, nullptr);
#endif
  }
};

Fiber::Fiber(std::function<void(Fiber&)> body, size_t stack_bytes) : state_(std::make_unique<State>()) {
  state_->body = std::move(body);
  const FiberStacks stacks{stack_bytes};
  boost::context::stack_context stack = stacks.allocate();
  state_->top = stack.sp;
#if defined(__SANITIZE_ADDRESS__)
  state_->stack = static_cast<const char*>(stack.sp) - stack.size;
  state_->stack_bytes = stack.size;
#endif
  state_->inside = boost::context::fiber(std::allocator_arg, boost::context::preallocated(stack.sp, stack.size, stack),
                                         FiberStacks(stacks), [this](boost::context::fiber&& outside) {
                                           State& s = *state_;
                                           s.entered();
                                           s.outside = std::move(outside);
                                           try {
                                             s.body(*this);
                                           } catch (const Unwind&) {
                                           }
                                           s.ended = true;
                                           s.leaving();
                                           return std::move(s.outside);
                                         });
}

Fiber::~Fiber() {
  if (state_->begun && !state_->ended) {
    state_->unwinding = true;
    resume();
  }
#if defined(__SANITIZE_THREAD__)
  __tsan_destroy_fiber(state_->own);
#endif
}

void Fiber::resume() {
  GRAFT_CHECK(!state_->ended && state_->inside);
  state_->begun = true;
  const Expendable callers_mark(false);  // restores that mark when the body suspends or ends
  const void* const outer = exchange_stack_top(state_->top);
  state_->entering();
  state_->inside = std::move(state_->inside).resume();
  state_->left();
  exchange_stack_top(outer);
}

bool Fiber::ended() const { return state_->ended; }

void Fiber::suspend() {
  State& s = *state_;
  const Expendable bodys_mark(false);  // restores that mark on the thread that resumes the body
  s.leaving();
  s.outside = std::move(s.outside).resume();
  s.entered();
  if (s.unwinding) throw Unwind{};
}

}  // namespace graft::env
