#pragma once

// The statement that is running on one io role, so that another role can end it when clients get no answers.

#include <memory>

#include "base/mutex.h"
#include "server/statement/canceller.h"

namespace graft::server {

class IoStatement {
 public:
  // Registers the statement for this object's lifetime. Io role.
  class Running {
   public:
    Running(IoStatement* statement, std::shared_ptr<Canceller> canceller) : statement_(statement) {
      if (statement_ != nullptr) statement_->set(std::move(canceller));
    }
    ~Running() {
      if (statement_ != nullptr) statement_->set(nullptr);
    }
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;

   private:
    IoStatement* statement_;
  };

  // Ends it with an error that drivers do not retry: it must not visit the next leader. Any thread.
  void cancel() {
    MutexLock lock(mutex_);
    if (running_ != nullptr) running_->cancel(ErrorCode::kTimeout);
  }

 private:
  void set(std::shared_ptr<Canceller> canceller) {
    MutexLock lock(mutex_);
    running_.swap(canceller);
  }

  Mutex mutex_;
  std::shared_ptr<Canceller> running_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
