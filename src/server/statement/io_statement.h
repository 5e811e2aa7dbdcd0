#pragma once

// Tracks the statement that is running on an io role, so that the watch role can cancel it if the io role stalls.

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

  // Cancels the statement with a non-retryable error, since a retry would stall the next leader too. Any thread.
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
