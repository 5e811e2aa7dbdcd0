#pragma once

// A function on its own stack that can suspend and be resumed later, by any thread, so that deeply nested work can wait
// without holding a thread. (Boost.Context does the switching; the stack is mmapped, with a guard page, and takes only
// the memory it uses.)

#include <cstddef>
#include <functional>
#include <memory>

namespace graft::env {

class Fiber {
 public:
  static constexpr size_t kStackBytes = size_t{8} << 20;

  struct Unwind {};  // thrown by suspend() when a fiber is destroyed before its end

  // body must let no exception escape except Unwind.
  explicit Fiber(std::function<void(Fiber&)> body, size_t stack_bytes = kStackBytes);
  // Unwinds a body that has not ended: its suspend() throws.
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Runs the body until it suspends or ends. Not from inside the body, nor after its end.
  void resume();
  bool ended() const;
  // Only from inside the body, and not in a catch block: returns when resume() is called again.
  void suspend();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// How much of its stack the caller has used: the fiber's, or else the thread's.
size_t stack_bytes_used();

}  // namespace graft::env
