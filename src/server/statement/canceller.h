#pragma once

#include <memory>
#include <optional>

#include "base/mutex.h"
#include "cypher/query.h"

namespace graft::server {

// Lets the session, or an administrator, cancel work on a worker or the lane. Any thread.
class Canceller {
 public:
  // Cancels the work immediately if cancel() has already been called.
  void attach(std::shared_ptr<cypher::Cancellable> work) {
    MutexLock lock(mutex_);
    work_ = std::move(work);
    if (why_ && work_ != nullptr) work_->cancel(*why_);
  }
  void detach() { attach(nullptr); }
  void detach_if(const cypher::Cancellable* work) {
    MutexLock lock(mutex_);
    if (work_.get() == work) work_ = nullptr;
  }

  void cancel(ErrorCode why = ErrorCode::kCancelled) {
    MutexLock lock(mutex_);
    why_ = why;
    if (work_ != nullptr) work_->cancel(why);
  }
  // nullopt if not cancelled.
  std::optional<Error> error() const {
    MutexLock lock(mutex_);
    if (!why_) return std::nullopt;
    if (*why_ == ErrorCode::kOutOfMemory) return cypher::ended_for_memory();
    if (*why_ == ErrorCode::kTimeout)
      return Error{*why_, "The transaction has reached its time limit, such as the database's transactionTimeout."};
    return Error{*why_,
                 *why_ == ErrorCode::kTransactionTerminated ? kTerminatedMessage : "The statement was cancelled."};
  }

  bool cancelled() const { return error().has_value(); }
  // The statement's current memory use.
  uint64_t memory_bytes() const {
    MutexLock lock(mutex_);
    return work_ == nullptr ? 0 : work_->memory_bytes();
  }

  static constexpr const char* kTerminatedMessage =
      "The transaction has been terminated. Retry your operation in a new transaction, and you should see a successful "
      "result. Explicitly terminated by "
      "the user.";

 private:
  mutable Mutex mutex_;
  std::shared_ptr<cypher::Cancellable> work_ ABSL_GUARDED_BY(mutex_);
  std::optional<ErrorCode> why_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
