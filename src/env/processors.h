#pragma once

// Shares the machine's processors among statements: a loop runs on its caller's thread, and on helper threads for as
// long as nobody else needs those processors.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "env/clock.h"
#include "env/task_runner.h"

namespace graft::env {

// Items are produced in any order and on any thread, and consumed in their order on the caller's. So neither the result
// nor the first error depends on the number of threads.
struct ParallelLoop {
  size_t items = 0;
  // thread: 0 for the caller, else below Processors::threads_per_loop(). No two calls with one number overlap.
  std::function<void(size_t thread, size_t item)> produce;

  // The others are optional, and called on the caller's thread.
  std::function<bool(size_t item)> consume;    // false ends the loop
  std::function<void(size_t thread)> prepare;  // before a helper starts or starts again
  std::function<void()> poll;                  // every few milliseconds while the caller waits; may throw
  std::function<void()> interrupt;             // the loop ends early: must make running calls of produce return soon
  Duration begun{0};                           // monotonic; when the work began of which the loop is the rest
};

// Thread-safe.
class Processors {
 public:
  struct Options {
    size_t count = 1;
    size_t threads_per_loop = 1;
    Duration alone_for = std::chrono::microseconds(100);  // shorter work does not repay the waking of a thread
  };
  // helpers: a pool of count - 1 threads.
  Processors(TaskRunner& helpers, const Clock& clock, const Options& options)
      : helpers_(helpers), clock_(clock), options_(options) {}
  // The same processors, for loops with fewer threads.
  Processors(const Processors& all, size_t threads_per_loop)
      : helpers_(all.helpers_),
        clock_(all.clock_),
        options_{all.options_.count, threads_per_loop, all.options_.alone_for},
        use_(all.use_) {}

  size_t threads_per_loop() const { return options_.threads_per_loop; }
  uint64_t items_helped() const { return use_->items_helped.load(std::memory_order_relaxed); }  // so far

  // Exists while a thread runs a statement.
  class Occupied {
   public:
    explicit Occupied(Processors* processors);  // null: nothing is counted
    ~Occupied();
    Occupied(const Occupied&) = delete;
    Occupied& operator=(const Occupied&) = delete;

   private:
    Processors* const processors_;
  };

  // Throws what the loop's functions throw. No helper uses the loop after the call. processors: null for no helpers.
  static void run(Processors* processors, const ParallelLoop& loop);

 private:
  class Run;
  struct Use {
    std::atomic<size_t> occupied{0};    // by statements and helpers
    std::atomic<uint64_t> arrivals{0};  // of statements
    std::atomic<uint64_t> items_helped{0};
  };

  TaskRunner& helpers_;
  const Clock& clock_;
  const Options options_;
  const std::shared_ptr<Use> use_ = std::make_shared<Use>();
};

}  // namespace graft::env
