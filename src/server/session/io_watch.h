#pragma once

// A watchdog for the io role. If the role stops responding, its current statement is cancelled and the callback reports
// that this member cannot serve clients.

#include <functional>
#include <memory>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/task_runner.h"
#include "server/session/canceller.h"

namespace graft::server {

class IoWatch {
 public:
  static constexpr env::Duration kLimit = std::chrono::seconds(2);

  // watch: a role that never blocks. on_silence runs there, repeatedly while the silence lasts. Both roles stop
  // before this object is destroyed.
  IoWatch(env::TaskRunner& io, env::TaskRunner& watch, const env::Clock& clock, std::function<void()> on_silence);
  void start();

  // Registers the statement running on the io role, for this object's lifetime. Io role.
  class Running {
   public:
    Running(IoWatch* watch, std::shared_ptr<Canceller> canceller) : watch_(watch) {
      if (watch_ != nullptr) watch_->set_running(std::move(canceller));
    }
    ~Running() {
      if (watch_ != nullptr) watch_->set_running(nullptr);
    }
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;

   private:
    IoWatch* watch_;
  };

 private:
  void set_running(std::shared_ptr<Canceller> canceller);
  void look();
  void ask();

  env::TaskRunner& io_;
  env::TaskRunner& watch_;
  const env::Clock& clock_;
  const std::function<void()> on_silence_;
  Mutex mutex_;
  std::shared_ptr<Canceller> running_ ABSL_GUARDED_BY(mutex_);
  // Watch role only.
  bool asked_ = false;
  env::Duration last_look_{0}, silence_{0};
};

}  // namespace graft::server
