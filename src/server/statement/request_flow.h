#pragma once

// Resumes a client's request after a wait: for a worker, a version to read, a commit, the leader or the client itself.
// Only one wait is active at a time, and its callback runs on the io role. Waits are numbered, so the callback of an
// abandoned wait sees a different number and does nothing.
//
// Statements and transactions see their client only through this class; a Bolt session is one such client.
//
// Io role, unless a method says otherwise.

#include <functional>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "env/memory_shortage.h"
#include "env/task_runner.h"
#include "server/statement/canceller.h"
#include "server/statement/statement.h"

namespace graft::server {

class RequestFlow : public std::enable_shared_from_this<RequestFlow> {
 public:
  enum class Wait : uint8_t { kNothing, kVersion, kWorker, kCommit, kClient, kLogin, kLeader };

  RequestFlow(env::TaskRunner& io, env::TaskRunner& worker) : io_(io), worker_(worker) {}
  virtual ~RequestFlow() = default;

  Wait waits_for() const { return wait_; }
  bool has_worker() const { return on_workers_ > 0; }  // also one that is no longer waited for

  // Runs `work` on a worker, then `then(result)` on the io role. running: stops the work; may be null. Work that a
  // client can make long goes through its Tenant instead, as the `runner`.
  template <class Work, class Then>
  void on_worker(std::shared_ptr<Canceller> running, Work work, Then then) {
    on_runner(worker_, std::move(running), std::move(work), std::move(then));
  }
  template <class Runner, class Work, class Then>
  void on_runner(Runner& runner, std::shared_ptr<Canceller> running, Work work, Then then);

  // Starts waiting for a replica callback, which may come on any role; `then(result)` follows on the io role.
  // The callable's type is erased, because an instantiation for each lambda would be slow to compile.
  template <class T>
  std::function<void(Result<T>)> callback(Wait wait, std::function<void(Result<T>)> then,
                                          std::shared_ptr<Canceller> running = nullptr);

 protected:
  // Handles queued requests.
  virtual void process() = 0;
  // Memory ran out while serving this client. Only its connection is closed.
  virtual void out_of_memory() = 0;

  uint64_t begin_wait(Wait wait, std::shared_ptr<Canceller> running = nullptr);
  // Returns false if that wait was abandoned.
  bool end_wait(uint64_t number);
  void give_up_wait() { end_wait(number_); }
  uint64_t wait_number() const { return number_; }
  // Cancels the client's running work.
  void cancel_running(ErrorCode why = ErrorCode::kCancelled) {
    if (running_ != nullptr) running_->cancel(why);
  }
  // Runs `action`, then the requests queued behind it.
  template <class Action>
  void go_on(Action action);

 private:
  env::TaskRunner& io_;
  env::TaskRunner& worker_;
  Wait wait_ = Wait::kNothing;
  uint64_t number_ = 0;  // identifies the current wait
  uint32_t on_workers_ = 0;
  std::shared_ptr<Canceller> running_;
};

inline uint64_t RequestFlow::begin_wait(Wait wait, std::shared_ptr<Canceller> running) {
  GRAFT_CHECK(io_.is_current());
  GRAFT_CHECK(wait_ == Wait::kNothing);
  wait_ = wait;
  running_ = std::move(running);
  return ++number_;
}

inline bool RequestFlow::end_wait(uint64_t number) {
  GRAFT_CHECK(io_.is_current());
  if (number != number_ || wait_ == Wait::kNothing) return false;
  wait_ = Wait::kNothing;
  running_ = nullptr;
  return true;
}

template <class Action>
void RequestFlow::go_on(Action action) {
  env::expendable(
      [&] {
        action();
        process();
      },
      [&] { out_of_memory(); });
}

template <class Runner, class Work, class Then>
void RequestFlow::on_runner(Runner& runner, std::shared_ptr<Canceller> running, Work work, Then then) {
  const uint64_t number = begin_wait(Wait::kWorker, std::move(running));
  ++on_workers_;
  runner.post([self = shared_from_this(), number, work = std::move(work), then = std::move(then)]() mutable {
    auto result = with_memory_errors(work);
    env::TaskRunner& io = self->io_;
    io.post([self = std::move(self), number, result = std::move(result), then = std::move(then)]() mutable {
      --self->on_workers_;
      if (self->end_wait(number)) self->go_on([&] { then(std::move(result)); });
    });
  });
}

template <class T>
std::function<void(Result<T>)> RequestFlow::callback(Wait wait, std::function<void(Result<T>)> then,
                                                     std::shared_ptr<Canceller> running) {
  using Then = std::function<void(Result<T>)>;
  auto shared_then = std::make_shared<Then>(std::move(then));
  return [self = shared_from_this(), number = begin_wait(wait, std::move(running)),
          shared_then](Result<T> result) mutable {
    self->io_.post([self, number, shared_then, result = std::move(result)]() mutable {
      if (!self->end_wait(number)) return;
      // The replica may keep its copy of this callback for longer than the versions that `then` leads to may be held.
      const Then once = std::exchange(*shared_then, nullptr);
      self->go_on([&] { once(std::move(result)); });
    });
  };
}

}  // namespace graft::server
