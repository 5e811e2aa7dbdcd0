#pragma once

// Group commit without a timer. A Raft round costs more CPU time than a small request, so a thread that serves sockets
// first handles the requests that have already arrived, and then starts one round for all of them. A lone request is
// not delayed.

#include <utility>
#include <vector>

#include "env/task_runner.h"

namespace graft::env {

class IdleTasks {
 public:
  // While this object lives, its thread has to call run() when it has no other work, or after a short time.
  IdleTasks() { current_ = this; }
  ~IdleTasks() { current_ = nullptr; }
  IdleTasks(const IdleTasks&) = delete;
  IdleTasks& operator=(const IdleTasks&) = delete;

  // On a thread without IdleTasks, the task runs inside this call.
  static void defer(Task task) { current_ != nullptr ? current_->tasks_.push_back(std::move(task)) : task(); }

  bool empty() const { return tasks_.empty(); }
  void run() {
    for (Task& task : std::exchange(tasks_, {})) task();
  }

 private:
  static inline thread_local IdleTasks* current_ = nullptr;
  std::vector<Task> tasks_;
};

}  // namespace graft::env
