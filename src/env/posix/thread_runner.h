#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include "env/posix/semaphore.h"
#include "env/task_runner.h"

namespace graft::env {

// A task queue with timers, served by n named threads. With one thread it is a serial role; with several, the worker
// pool.
class ThreadRunner final : public TaskRunner {
 public:
  // name: the system's tools show at most 15 characters.
  explicit ThreadRunner(const std::string& name, size_t threads = 1);
  ~ThreadRunner() override;  // stop()

  void post(Task task) override;
  void dispatch(Task task) override;
  TimerId post_after(Duration delay, Task task) override;
  bool cancel(TimerId timer) override;
  size_t backlog() const override;

  // Call the next three from one thread at a time.

  // For a pool; call periodically. If no task has started since the last call, adds a thread for each waiting one.
  void grow_if_stuck(size_t max_threads);
  // The processor time that its threads have used.
  Duration processor_time();

  // Waits for running tasks; drops waiting tasks and timers. Must not be called from one of its own tasks.
  void stop();

 private:
  using Moment = std::chrono::steady_clock::time_point;
  struct Timer {
    TimerId id;
    Task task;
  };

  void add_thread(bool numbered);
  void serve();
  // Call with the lock held. The next task to run: a due timer first, then the queue. Empty if none is ready.
  Task take_ready();
  // Call with the lock held. The semaphore of a sleeping thread, which the caller must release; null if none sleeps.
  // A task goes to the thread that worked last, whose caches are warm. A timer goes to the one needed least.
  enum class WakeFor { kTask, kTimer };
  Semaphore* claim_sleeper(WakeFor reason);

  const std::string name_;
  const bool serial_;
  mutable std::mutex mutex_;
  std::deque<Semaphore*> sleepers_;  // a condition variable would cost one more system call for each wakeup
  std::deque<Task> queue_;
  std::multimap<Moment, Timer> timers_;
  std::unordered_map<TimerId, std::multimap<Moment, Timer>::iterator> timer_by_id_;
  TimerId next_timer_ = 1;
  bool task_taken_ = false;   // since grow_if_stuck
  bool dispatching_ = false;  // another thread runs a task of this role, so its own must not
  bool stopped_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace graft::env
