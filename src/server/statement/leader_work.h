#pragma once

// The ticket of one auto-commit statement or explicit transaction, for which a planned handover waits
// (replication/consensus/running_work.h). Thread-safe, except that begin_later() belongs to the io role.

#include <functional>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "server/statement/request_flow.h"

namespace graft::server {

class LeaderWork {
 public:
  LeaderWork(RequestFlow& flow, const StatementServices& services) : flow_(flow), services_(services) {}

  // Takes a ticket, unless one is held. Returns false while a handover pauses new work.
  bool try_begin(replication::Work work) {
    const MutexLock lock(mutex_);
    if (ticket_) return true;
    if (work.kind != 0) work.begun = services_.clock.monotonic();
    ticket_ = services_.replica.issue_ticket(wanted_ = work);
    if (!ticket_) *services_.last_paused = services_.clock.monotonic();
    return ticket_.has_value();
  }
  // Repeats the last try_begin(), and calls `then` once a ticket is held. Another member probably leads by then. `then`
  // must keep this object alive.
  void begin_later(std::function<void()> then) {
    auto poll = [this, then = std::move(then)](const Status&) { try_begin(wanted_) ? then() : begin_later(then); };
    services_.io.post_after(
        kPollInterval, [resume = flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(poll))] { resume({}); });
  }
  void note_write() {
    const MutexLock lock(mutex_);
    if (ticket_) ticket_->note_write();
  }
  void end(bool transaction_has_committed = false) {
    const MutexLock lock(mutex_);
    if (ticket_ && transaction_has_committed) ticket_->note_duration(services_.clock.monotonic() - wanted_.begun);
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
  std::optional<replication::WorkTicket> ticket_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
