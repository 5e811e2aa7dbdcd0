#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "replication/replica.h"

namespace graft::server {

// One call of Replica::confirm that runs beside a statement. A long read needs that, because the leadership may have
// moved when the read ends. Thread-safe.
class ReadConfirmation {
 public:
  using Done = std::function<void(Result<replication::Position>)>;

  static std::shared_ptr<ReadConfirmation> request(replication::Replica& replica,
                                                   const replication::ForkTransaction& transaction) {
    auto self = std::make_shared<ReadConfirmation>();
    const auto waiter = std::make_shared<Done>();
    self->waiter_ = waiter;
    replica.confirm(transaction, [self, waiter](const Result<replication::Position>& outcome) {
      const MutexLock lock(self->mutex_);
      self->outcome_ = outcome;
      if (*waiter != nullptr) std::exchange(*waiter, nullptr)(outcome);
    });
    return self;
  }

  // `done` is called under a lock, so it should only post a task.
  void await(Done done) {
    const MutexLock lock(mutex_);
    if (outcome_) return done(*outcome_);
    if (const std::shared_ptr<Done> waiter = waiter_.lock()) *waiter = std::move(done);
  }

 private:
  Mutex mutex_;
  std::optional<Result<replication::Position>> outcome_ ABSL_GUARDED_BY(mutex_);
  std::weak_ptr<Done> waiter_;  // owned by the replica's callback, since the waiter keeps this object alive
};

}  // namespace graft::server
