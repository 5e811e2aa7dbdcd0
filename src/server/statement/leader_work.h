#pragma once

// The ticket of one auto-commit statement or explicit transaction, for which a planned handover waits
// (replication/consensus/running_work.h). Io role.

#include <functional>
#include <optional>
#include <utility>

#include "server/statement/request_flow.h"

namespace graft::server {

class LeaderWork {
 public:
  LeaderWork(RequestFlow& flow, const StatementServices& services) : flow_(flow), services_(services) {}

  // Takes a ticket, unless one is held. Returns false while a handover pauses new work.
  bool try_begin(replication::WorkLength length) {
    if (!ticket_) ticket_ = services_.replica.issue_ticket(length);
    return ticket_.has_value();
  }
  // Calls `then` once a ticket is held. Another member probably leads by then. `then` must keep this object alive.
  void begin_later(replication::WorkLength length, std::function<void()> then) {
    auto poll = [this, length, then = std::move(then)](const Status&) {
      try_begin(length) ? then() : begin_later(length, then);
    };
    services_.io.post_after(
        kPollInterval, [resume = flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(poll))] { resume({}); });
  }
  void end() { ticket_.reset(); }
  bool is_overdue() const { return ticket_ && ticket_->is_overdue(); }

 private:
  static constexpr env::Duration kPollInterval = std::chrono::milliseconds(5);

  RequestFlow& flow_;
  const StatementServices& services_;
  std::optional<replication::WorkTicket> ticket_;
};

}  // namespace graft::server
