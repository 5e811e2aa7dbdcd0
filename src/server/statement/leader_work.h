#pragma once

// The ticket of one auto-commit statement or explicit transaction (replication/consensus/running_work.h). Thread-safe,
// except that begin_later() belongs to the io role.

#include <functional>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "server/statement/request_flow.h"

namespace graft::server {

class LeaderWork {
 public:
  LeaderWork(RequestFlow& flow, const StatementServices& services) : flow_(flow), services_(services) {}

  // Declares what the work is from now on, unless it is already bound. Returns false while a handover holds such work
  // back.
  bool try_begin(replication::Work work) {
    const MutexLock lock(mutex_);
    if (ticket_ && held_.kind == replication::WorkKind::kBound) return true;
    work.has_lost_data = has_lost_data_;
    std::optional<replication::WorkTicket> ticket = services_.replica.issue_ticket(wanted_ = work);
    if (!ticket) return false;
    // An older ticket may be one that a handover waits for.
    const bool keeps_intents =
        (held_.intents == replication::Intents::kNone) == (work.intents == replication::Intents::kNone);
    if (!ticket_ || held_.kind != work.kind || held_.has_written != work.has_written ||
        held_.database != work.database || !keeps_intents)
      ticket_ = std::move(ticket);
    held_ = work;
    return true;
  }
  // Repeats the last try_begin(), and calls `then` once it has succeeded. Another member probably leads by then. `then`
  // must keep this object alive.
  void begin_later(std::function<void()> then) {
    auto poll = [this, then = std::move(then)](const Status&) { try_begin(wanted_) ? then() : begin_later(then); };
    services_.io.post_after(
        kPollInterval, [resume = flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(poll))] { resume({}); });
  }
  void set_lost_data(bool has_lost_data) {
    const MutexLock lock(mutex_);
    has_lost_data_ = has_lost_data;
    if (ticket_) ticket_->set_lost_data(has_lost_data);
  }
  void end() {
    const MutexLock lock(mutex_);
    ticket_.reset();
  }
  bool is_overdue() const {
    const MutexLock lock(mutex_);
    return ticket_ && ticket_->is_overdue();
  }

 private:
  static constexpr env::Duration kPollInterval = std::chrono::milliseconds(5);

  RequestFlow& flow_;
  const StatementServices& services_;
  replication::Work wanted_;
  mutable Mutex mutex_;
  replication::Work held_ ABSL_GUARDED_BY(mutex_);
  bool has_lost_data_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<replication::WorkTicket> ticket_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
