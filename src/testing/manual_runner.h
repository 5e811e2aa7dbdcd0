#pragma once

// A manually driven clock and roles: nothing happens until the test says so.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "env/clock.h"
#include "env/task_runner.h"

namespace graft {

class ManualClock final : public env::Clock {
 public:
  env::Duration monotonic() const override { return now; }
  env::Duration wall() const override { return now; }
  env::Duration now = std::chrono::hours(1);
};

// One role. Several may share a clock.
class ManualRunner final : public env::TaskRunner {
 public:
  explicit ManualRunner(ManualClock& clock) : clock_(clock) {}

  void post(env::Task task) override { tasks_.push_back(std::move(task)); }
  env::TimerId post_after(env::Duration delay, env::Task task) override {
    timers_.emplace(clock_.now + delay, Timer{++last_timer_, std::move(task)});
    return last_timer_;
  }
  bool cancel(env::TimerId id) override {
    return std::erase_if(timers_, [id](const auto& timer) { return timer.second.id == id; }) > 0;
  }
  size_t backlog() const override { return tasks_.size(); }

  // Runs a timer that is due, or else the oldest task. False: there is neither.
  bool run_one() {
    if (!timers_.empty() && timers_.begin()->first <= clock_.now) {
      env::Task task = std::move(timers_.begin()->second.task);
      timers_.erase(timers_.begin());
      TaskRunner::run(std::move(task));
      return true;
    }
    if (tasks_.empty()) return false;
    env::Task task = std::move(tasks_.front());
    tasks_.pop_front();
    TaskRunner::run(std::move(task));
    return true;
  }
  // Until nothing is left to do now, or `most` times.
  void run(size_t most = SIZE_MAX) {
    while (most-- > 0 && run_one()) {
    }
  }
  // Moves the clock forward from timer to timer, and runs what becomes due.
  void pass(env::Duration time) {
    const env::Duration end = clock_.now + time;
    run();
    while (!timers_.empty() && timers_.begin()->first <= end) {
      clock_.now = std::max(clock_.now, timers_.begin()->first);
      run();
    }
    clock_.now = end;
  }

 private:
  struct Timer {
    env::TimerId id;
    env::Task task;
  };
  ManualClock& clock_;
  std::deque<env::Task> tasks_;
  std::multimap<env::Duration, Timer> timers_;
  env::TimerId last_timer_ = 0;
};

}  // namespace graft
