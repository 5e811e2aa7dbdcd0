#include "env/posix/io_thread.h"

#include <pthread.h>

#include <utility>

#include "env/idle_tasks.h"
#include "env/posix/crash_report.h"
#include "env/posix/stream_connection.h"

namespace graft::env {

namespace {
constexpr size_t kReadBufferBytes = 64 << 10;
// Asio asks the kernel about the sockets before it runs what a handler has posted. So many tasks that others have
// posted run without that system call; then the sockets have their turn. A leader's message to two followers takes six.
constexpr size_t kFollowUpTasks = 8;
// How long a thread that is never idle puts off its IdleTasks. Longer times gave no more throughput.
constexpr Duration kLongestDeferral = std::chrono::milliseconds(3);

void run_event_loop(asio::io_context& context) {
  IdleTasks deferred;
  while (context.run_one() != 0) {
    while (!deferred.empty()) {
      const auto deadline = std::chrono::steady_clock::now() + kLongestDeferral;
      while (context.poll_one() != 0 && std::chrono::steady_clock::now() < deadline) {
      }
      deferred.run();
    }
  }
}
}  // namespace

IoThread::IoThread(const std::string& name) : work_(asio::make_work_guard(context_)), read_buffer_(kReadBufferBytes) {
  std::string shown = name.substr(0, 15);
  thread_ = std::thread([this, shown] {
    pthread_setname_np(pthread_self(), shown.c_str());
    use_signal_stack();
    own_thread();
    run_event_loop(context_);
  });
}

IoThread::~IoThread() { stop(); }

void IoThread::stop() {
  if (!thread_.joinable()) return;
  GRAFT_CHECK(thread_.get_id() != std::this_thread::get_id());
  stopped_ = true;
  work_.reset();
  context_.stop();
  thread_.join();
  for (const auto& connection : connections_) connection->release();  // breaks the cycle handler <-> connection
  connections_.clear();
  std::deque<Task> tasks;  // destroyed without the lock too
  std::map<TimerId, Timer> timers;
  {
    std::lock_guard lock(tasks_mutex_);
    tasks.swap(tasks_);
  }
  {
    std::lock_guard lock(timers_mutex_);
    timers.swap(timers_);
  }
}

void IoThread::post(Task task) {
  {
    std::lock_guard lock(tasks_mutex_);
    if (stopped_) return;
    tasks_.push_back(std::move(task));
    if (std::exchange(scheduled_, true)) return;
  }
  asio::post(context_, [this] { run_tasks(); });
}

void IoThread::post_arrival(Task task) {
  ++load_;
  post([this, task = std::move(task)]() mutable {
    task();
    --load_;
  });
}

void IoThread::serve(const StreamConnection* connection, Task read) {
  bool follow_up = false;
  if (served_ == connection) {
    std::lock_guard lock(tasks_mutex_);
    follow_up = !std::exchange(scheduled_, true);
  }
  read();
  if (follow_up) run_tasks();
}

void IoThread::run_tasks() {
  for (size_t done = 0, most = 1; done < most && !stopped_; ++done) {
    Task task;
    {
      std::lock_guard lock(tasks_mutex_);
      if (done == 0) most = tasks_.size() + kFollowUpTasks;
      scheduled_ = !tasks_.empty();
      if (!scheduled_) return;
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    task();
  }
  asio::post(context_, [this] { run_tasks(); });
}

size_t IoThread::backlog() const {
  std::lock_guard lock(tasks_mutex_);
  return tasks_.size();
}

TimerId IoThread::post_after(Duration delay, Task task) {
  std::lock_guard lock(timers_mutex_);
  const TimerId id = next_timer_++;
  if (stopped_) return id;
  auto timer = std::make_unique<asio::steady_timer>(context_, std::max(delay, Duration::zero()));
  timer->async_wait([this, id](const SystemError& error) {
    if (!error) expire(id);
  });
  timers_.emplace(id, Timer{std::move(timer), std::move(task)});
  return id;
}

bool IoThread::cancel(TimerId timer) {
  Timer dropped;  // destroyed after the lock is released
  std::lock_guard lock(timers_mutex_);
  auto it = timers_.find(timer);
  if (it == timers_.end()) return false;
  dropped = std::move(it->second);
  timers_.erase(it);
  return true;
}

void IoThread::expire(TimerId timer) {
  Timer due;
  {
    std::lock_guard lock(timers_mutex_);
    auto it = timers_.find(timer);
    if (it == timers_.end()) return;
    due = std::move(it->second);
    timers_.erase(it);
  }
  due.task();
}

}  // namespace graft::env
