#include "env/task_runner.h"

#include "env/crash/running_statement.h"

namespace graft::env {
namespace {

thread_local const TaskRunner* current = nullptr;

}  // namespace

// Not inline: a fiber may resume on another thread, whose variable has another address.
bool TaskRunner::is_current() const { return current == nullptr || current == this; }

void TaskRunner::run(Task task) {
  const RunningStatement::Override unmarked(nullptr);  // dispatch() may run the task in the middle of a statement
  const TaskRunner* outer = std::exchange(current, this);
  task();
  task = Task();  // destructors run on the role too
  current = outer;
}

void TaskRunner::own_thread() { current = this; }

}  // namespace graft::env
