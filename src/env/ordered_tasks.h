#pragma once

#include <deque>
#include <future>
#include <utility>

#include "env/task_runner.h"

namespace graft::env {

// Runs tasks on a pool of threads and hands back their results in the order of add(). It blocks, so it is for programs
// and not for a server's roles. Use from one thread outside the pool.
template <class T>
class OrderedTasks {
 public:
  explicit OrderedTasks(TaskRunner& pool) : pool_(pool) {}
  OrderedTasks(const OrderedTasks&) = delete;
  ~OrderedTasks() {
    for (const std::future<T>& result : results_) result.wait();
  }

  template <class F>
  void add(F work) {
    std::packaged_task<T()> task(std::move(work));
    results_.push_back(task.get_future());
    pool_.post(std::move(task));
  }
  bool empty() const { return results_.empty(); }
  // Enough tasks are in flight to keep the pool busy: take a result before adding more.
  bool full() const { return results_.size() >= kWindow; }
  // Waits for the oldest task.
  T take() {
    std::future<T> oldest = std::move(results_.front());
    results_.pop_front();
    return oldest.get();
  }

 private:
  static constexpr size_t kWindow = 16;

  TaskRunner& pool_;
  std::deque<std::future<T>> results_;
};

}  // namespace graft::env
