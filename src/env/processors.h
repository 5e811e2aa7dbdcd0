#pragma once

// Parallel loops that share the machine's CPUs among statements. A loop runs on the calling thread, and also on helper
// threads while there are idle CPUs.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "env/clock.h"
#include "env/task_runner.h"

namespace graft::env {

// Items are produced in any order on any thread, and consumed in index order on the calling thread. Neither the result
// nor the first error therefore depends on the number of threads.
struct ParallelLoop {
  size_t items = 0;
  // `thread` is below Processors::threads_per_loop(); 0 is the caller. Calls with the same `thread` never overlap.
  std::function<void(size_t thread, size_t item)> produce;

  // The following callbacks are optional, and run on the calling thread.
  std::function<bool(size_t item)> consume;    // false ends the loop
  std::function<void(size_t thread)> prepare;  // before a helper starts or starts again
  std::function<void()> poll;                  // every few milliseconds while the caller waits; may throw
  std::function<void()> interrupt;             // the loop ends early: must make running calls of produce return soon
  Duration begun{0};                           // monotonic start time of the work, including any part before the loop
};

// Thread-safe.
class Processors {
 public:
  struct Options {
    size_t count = 1;
    size_t threads_per_loop = 1;
    // How long work runs without helpers; waking a thread does not pay for shorter work.
    Duration alone_for = std::chrono::microseconds(100);
  };
  // helpers: a pool of count - 1 threads.
  Processors(TaskRunner& helpers, const Clock& clock, const Options& options)
      : helpers_(helpers), clock_(clock), options_(options) {}
  // Shares the CPUs and helpers of `all`, with a different limit on the threads of one loop.
  Processors(const Processors& all, size_t threads_per_loop)
      : helpers_(all.helpers_),
        clock_(all.clock_),
        options_{all.options_.count, threads_per_loop, all.options_.alone_for},
        use_(all.use_) {}

  size_t threads_per_loop() const { return options_.threads_per_loop; }
  // The total number of items that helper threads have produced.
  uint64_t items_helped() const { return use_->items_helped.load(std::memory_order_relaxed); }

  // Counts one CPU as busy for the object's lifetime. Create one while a thread runs a statement.
  class Occupied {
   public:
    explicit Occupied(Processors* processors);  // null: nothing is counted
    ~Occupied();
    Occupied(const Occupied&) = delete;
    Occupied& operator=(const Occupied&) = delete;

   private:
    Processors* const processors_;
  };

  // Runs the loop, and rethrows exceptions from its callbacks. No helper accesses `loop` after the call. If
  // `processors` is null, the loop runs on the calling thread alone.
  static void run(Processors* processors, const ParallelLoop& loop);

 private:
  class Run;
  struct Use {
    std::atomic<size_t> occupied{0};    // CPUs in use by statements and helpers
    std::atomic<uint64_t> arrivals{0};  // the number of Occupied objects ever created
    std::atomic<uint64_t> items_helped{0};
  };

  TaskRunner& helpers_;
  const Clock& clock_;
  const Options options_;
  const std::shared_ptr<Use> use_ = std::make_shared<Use>();
};

}  // namespace graft::env
