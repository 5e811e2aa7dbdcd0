#pragma once

#include <memory>
#include <utility>

#include "env/task_runner.h"

namespace graft::env {

// Posts to one role on behalf of an object that may be destroyed before the task runs: the task then does nothing. A
// running task keeps the object alive.
class RoleHandle {
 public:
  RoleHandle(TaskRunner& runner, std::weak_ptr<void> life) : runner_(&runner), life_(std::move(life)) {}

  template <class F>
  void post(F f) const {
    runner_->post(guarded(std::move(f)));
  }
  template <class F>
  void dispatch(F f) const {
    runner_->dispatch(guarded(std::move(f)));
  }
  template <class F>
  TimerId post_after(Duration delay, F f) const {
    return runner_->post_after(delay, guarded(std::move(f)));
  }
  bool cancel(TimerId timer) const { return runner_->cancel(timer); }
  bool is_current() const { return runner_->is_current(); }
  TaskRunner& runner() const { return *runner_; }  // for objects that manage their own lifetime

  // The task that post() would make.
  template <class F>
  auto guarded(F f) const {
    return [life = life_, f = std::move(f)]() mutable {
      if (std::shared_ptr<void> alive = life.lock()) f();
    };
  }

 private:
  TaskRunner* runner_;
  std::weak_ptr<void> life_;
};

}  // namespace graft::env
