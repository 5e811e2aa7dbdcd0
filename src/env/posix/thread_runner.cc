#include "env/posix/thread_runner.h"

#include <pthread.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "env/memory_shortage.h"
#include "env/posix/crash_report.h"

namespace graft::env {

ThreadRunner::ThreadRunner(const std::string& name, size_t threads) : name_(name), serial_(threads == 1) {
  GRAFT_CHECK(threads > 0);
  for (size_t i = 0; i < threads; i++) add_thread(threads > 1);
}

void ThreadRunner::add_thread(bool numbered) {
  const std::string shown = (numbered ? name_ + "-" + std::to_string(threads_.size()) : name_).substr(0, 15);
  threads_.emplace_back([this, shown] {
    pthread_setname_np(pthread_self(), shown.c_str());
    use_signal_stack();
    serve();
  });
}

void ThreadRunner::grow_if_stuck(size_t max_threads) {
  size_t waiting = 0;
  {
    std::lock_guard lock(mutex_);
    const bool timer_due = !timers_.empty() && timers_.begin()->first <= std::chrono::steady_clock::now();
    if (!std::exchange(task_taken_, false) && sleepers_.empty()) waiting = queue_.size() + (timer_due ? 1 : 0);
  }
  try {
    for (; waiting > 0 && threads_.size() < max_threads; --waiting) add_thread(true);
  } catch (const std::system_error&) {
    return;  // the system has no more threads; the tasks wait
  }
}

ThreadRunner::~ThreadRunner() { stop(); }

void ThreadRunner::post(Task task) {
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  queue_.push_back(std::move(task));
  Semaphore* const sleeper = dispatching_ ? nullptr : claim_sleeper(WakeFor::kTask);
  lock.unlock();
  if (sleeper != nullptr) sleeper->release();  // so that the woken thread finds the lock free
}

void ThreadRunner::dispatch(Task task) {
  std::unique_lock lock(mutex_);
  const bool idle = serial_ && !sleepers_.empty() && queue_.empty() && !dispatching_ && !stopped_;
  dispatching_ |= idle;
  lock.unlock();
  if (!idle) return post(std::move(task));
  {
    const Expendable as_on_own_thread(false);
    run(std::move(task));
  }
  lock.lock();
  dispatching_ = false;
  // Its thread may have been woken meanwhile, and then sleeps without a deadline.
  if (queue_.empty() && timers_.empty() && !stopped_) return;
  if (Semaphore* sleeper = claim_sleeper(WakeFor::kTask)) sleeper->release();
}

TimerId ThreadRunner::post_after(Duration delay, Task task) {
  const Moment due = std::chrono::steady_clock::now() + std::max(delay, Duration::zero());
  std::lock_guard lock(mutex_);
  const TimerId id = next_timer_++;
  if (stopped_) return id;
  auto it = timers_.emplace(due, Timer{id, std::move(task)});
  timer_by_id_.emplace(id, it);
  if (it != timers_.begin()) return id;
  if (Semaphore* sleeper = claim_sleeper(WakeFor::kTimer)) sleeper->release();
  return id;
}

bool ThreadRunner::cancel(TimerId timer) {
  Task dropped;  // destroyed after the lock is released: its destructor may call us
  std::lock_guard lock(mutex_);
  auto found = timer_by_id_.find(timer);
  if (found == timer_by_id_.end()) return false;
  dropped = std::move(found->second->second.task);
  timers_.erase(found->second);
  timer_by_id_.erase(found);
  return true;
}

size_t ThreadRunner::backlog() const {
  std::lock_guard lock(mutex_);
  return queue_.size();
}

Duration ThreadRunner::processor_time() {
  Duration sum{0};
  for (std::thread& thread : threads_) {
    clockid_t clock{};
    timespec used{};
    GRAFT_CHECK(pthread_getcpuclockid(thread.native_handle(), &clock) == 0);
    // Without such clocks, as in some sandboxes, a thread counts as always running.
    if (clock_gettime(clock, &used) != 0) clock_gettime(CLOCK_MONOTONIC, &used);
    sum += std::chrono::duration_cast<Duration>(std::chrono::seconds(used.tv_sec) +
                                                std::chrono::nanoseconds(used.tv_nsec));
  }
  return sum;
}

void ThreadRunner::stop() {
  std::deque<Task> queue;
  std::multimap<Moment, Timer> timers;
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    while (Semaphore* sleeper = claim_sleeper(WakeFor::kTask)) sleeper->release();
  }
  for (std::thread& thread : threads_) {
    GRAFT_CHECK(thread.get_id() != std::this_thread::get_id());
    thread.join();
  }
  threads_.clear();
  std::lock_guard lock(mutex_);
  queue.swap(queue_);
  timers.swap(timers_);
  timer_by_id_.clear();
}

Task ThreadRunner::take_ready() {
  if (!timers_.empty()) {
    auto first = timers_.begin();
    if (first->first <= std::chrono::steady_clock::now()) {
      Task task = std::move(first->second.task);
      timer_by_id_.erase(first->second.id);
      timers_.erase(first);
      return task;
    }
  }
  if (queue_.empty()) return {};
  Task task = std::move(queue_.front());
  queue_.pop_front();
  return task;
}

Semaphore* ThreadRunner::claim_sleeper(WakeFor reason) {
  if (sleepers_.empty()) return nullptr;
  Semaphore* const sleeper = reason == WakeFor::kTask ? sleepers_.back() : sleepers_.front();
  reason == WakeFor::kTask ? sleepers_.pop_back() : sleepers_.pop_front();
  return sleeper;
}

void ThreadRunner::serve() {
  Semaphore wake;
  bool worked = false;  // since it last slept
  std::unique_lock lock(mutex_);
  while (!stopped_ || dispatching_) {
    if (Task task = dispatching_ ? Task() : take_ready()) {
      task_taken_ = worked = true;
      lock.unlock();
      run(std::move(task));
      lock.lock();
      continue;
    }
    std::exchange(worked, false) ? sleepers_.push_back(&wake) : sleepers_.push_front(&wake);
    const Moment due = timers_.empty() || dispatching_ ? Moment::max() : timers_.begin()->first;
    lock.unlock();
    bool woken = due == Moment::max() ? wake.acquire() : wake.acquire_until(due);
    lock.lock();
    if (woken || std::erase(sleepers_, &wake) != 0) continue;
    // It was claimed just as its wait ended, so a release is on its way.
    lock.unlock();
    while (!woken) woken = wake.acquire();
    lock.lock();
  }
}

}  // namespace graft::env
