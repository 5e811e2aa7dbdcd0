#pragma once

// Internal to env/posix: one io thread with its event loop, timers and connections.

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "env/posix/asio.h"
#include "env/task_runner.h"

namespace graft::env {

class StreamConnection;

class IoThread final : public TaskRunner {
 public:
  explicit IoThread(const std::string& name);
  ~IoThread() override;

  void post(Task task) override;
  TimerId post_after(Duration delay, Task task) override;
  bool cancel(TimerId timer) override;
  size_t backlog() const override;

  void stop();  // stops and joins the thread; drops waiting tasks

  asio::io_context& context() { return context_; }
  // The buffer that sockets read into. This thread only.
  std::vector<char>& read_buffer() { return read_buffer_; }
  // Notes that a connection has input. True: the last one was of the same connection. This thread only.
  bool served_last(const StreamConnection* connection) { return std::exchange(served_, connection) == connection; }
  // Lets a connection read. If the last input was its own too, the tasks that it posts follow at once: a turn of the
  // event loop would hardly find others' input to handle with it. This thread only, and not from a task.
  void serve(const StreamConnection* connection, Task read);
  void add(const std::shared_ptr<StreamConnection>& connection) { load_ += connections_.insert(connection).second; }
  void remove(const std::shared_ptr<StreamConnection>& connection) { load_ -= connections_.erase(connection); }

  // Posts a task that may add a connection. That one counts from now on, so a burst of them is spread too.
  void post_arrival(Task task);
  size_t load() const { return load_; }  // its connections; any thread

 private:
  void run_tasks();
  void expire(TimerId timer);

  asio::io_context context_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::vector<char> read_buffer_;
  std::set<std::shared_ptr<StreamConnection>> connections_;  // open ones
  const StreamConnection* served_ = nullptr;                 // only compared
  std::atomic<size_t> load_{0};
  std::atomic<bool> stopped_{false};

  // Kept outside the Asio context, which holds unrun handlers until its destruction. Tasks own objects that must be
  // destroyed earlier.
  mutable std::mutex tasks_mutex_;
  std::deque<Task> tasks_;
  bool scheduled_ = false;  // run_tasks is posted or running

  struct Timer {
    std::unique_ptr<asio::steady_timer> timer;
    Task task;
  };
  std::mutex timers_mutex_;
  std::map<TimerId, Timer> timers_;
  TimerId next_timer_ = 1;
  std::thread thread_;
};

}  // namespace graft::env
