#pragma once

#include <memory>
#include <optional>

#include "base/mutex.h"
#include "cypher/query.h"

namespace graft::server {

// Lets the session, or an administrator, cancel work on a worker or the lane. Any thread.
class Canceller {
 public:
  // Cancels the execution immediately if cancel() has already been called.
  void attach(std::shared_ptr<cypher::Execution> execution) {
    MutexLock lock(mutex_);
    execution_ = std::move(execution);
    if (why_ && execution_ != nullptr) execution_->cancel(*why_);
  }
  void detach() { attach(nullptr); }

  void cancel(ErrorCode why = ErrorCode::kCancelled) {
    MutexLock lock(mutex_);
    why_ = why;
    if (execution_ != nullptr) execution_->cancel(why);
  }
  // nullopt if not cancelled.
  std::optional<Error> error() const {
    MutexLock lock(mutex_);
    if (!why_) return std::nullopt;
    return Error{*why_,
                 *why_ == ErrorCode::kTransactionTerminated ? kTerminatedMessage : "The statement was cancelled."};
  }

  bool cancelled() const { return error().has_value(); }
  // The statement's current memory use.
  uint64_t memory_bytes() const {
    MutexLock lock(mutex_);
    return execution_ == nullptr ? 0 : execution_->memory_bytes();
  }

  static constexpr const char* kTerminatedMessage =
      "The transaction has been terminated. Retry your operation in a new transaction, and you should see a successful "
      "result. Explicitly terminated by "
      "the user.";

 private:
  mutable Mutex mutex_;
  std::shared_ptr<cypher::Execution> execution_ ABSL_GUARDED_BY(mutex_);
  std::optional<ErrorCode> why_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
