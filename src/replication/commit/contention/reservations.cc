#include "replication/commit/contention/reservations.h"

#include <algorithm>
#include <utility>

#include "replication/commit/commit_errors.h"
#include "replication/commit/contention/reservation.h"

namespace graft::replication {
namespace {

prometheus::Counter& plain_counter(prometheus::Registry& registry, const char* name, const char* help) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add({});
}

}  // namespace

Reservations::Reservations(env::Duration timeout, env::RoleHandle role, const env::Clock& clock,
                           prometheus::Registry& metrics)
    : timeout_(timeout),
      role_(std::move(role)),
      clock_(clock),
      waits_total_(plain_counter(metrics, "graft_write_waits_total",
                                 "How often a write began to wait for another one's reservation.")),
      wait_seconds_total_(plain_counter(metrics, "graft_write_wait_seconds_total",
                                        "The time that writes have waited for others' reservations.")) {}

bool Reservations::admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own,
                         graph::WriteSet* written) {
  const WakingLock lock(*this);
  if (!written->has_written_system_records() && table_.is_reserved(database, *written, own)) return false;
  leadership.recent_writes.add(std::move(*written), database);
  return true;
}

// A callback may own the last reference to a reservation, and a role that has stopped destroys its tasks at once. The
// callbacks are therefore posted without the lock.
void Reservations::unlock_and_wake() {
  const bool starts_timer = !table_.waiters().empty() && !std::exchange(ticking_, true);
  Woken woken = std::exchange(woken_, {});
  mutex_.unlock();
  if (starts_timer) {
    role_.post_after(kTick, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->tick();
    });
  }
  if (woken.empty()) return;
  role_.post([woken = std::move(woken)] {
    for (const auto& [done, status] : woken) done(status);
  });
}

std::vector<Reservation*> Reservations::waiters() const {
  std::vector<Reservation*> found;
  for (const auto& [number, waiter] : table_.waiters()) found.push_back(static_cast<Reservation*>(waiter));
  return found;
}

Reservations::Woken Reservations::end_all_waits() {
  const MutexLock lock(mutex_);
  for (Reservation* waiter : waiters()) table_.leave(*waiter);
  return std::exchange(woken_, {});
}

void Reservations::fail_waiters(const Error& error) {
  for (const auto& [done, status] : end_all_waits()) done(error);
}

void Reservations::forget_waiters() { end_all_waits(); }

void Reservations::tick() {
  const WakingLock lock(*this);
  ticking_ = false;
  for (Reservation* waiter : waiters()) {
    const auto& interruption = waiter->requester_.interruption;
    std::optional<Error> why = interruption ? interruption() : std::nullopt;
    if (!waiter->leadership_->alive) why = leadership_lost_in_transaction();
    if (!why || waiter->shared_.done == nullptr) continue;
    woken_.emplace_back(std::exchange(waiter->shared_.done, nullptr), *std::move(why));
    table_.leave(*waiter);
  }
  table_.tick();
}

std::vector<WriteWait> Reservations::waits() const {
  std::vector<WriteWait> all;
  const MutexLock lock(mutex_);
  for (const auto& [id, entry] : table_.entries()) {
    const auto& own = static_cast<const Reservation&>(*entry);
    WriteWait wait{.transaction = own.requester_.transaction, .total = own.shared_.waited};
    if (own.blocker() != nullptr) {
      const auto& blocker = static_cast<const Reservation&>(*own.blocker());
      const env::Duration now = clock_.monotonic();
      wait.blocked_by = blocker.requester_.transaction;
      wait.current = now - own.shared_.waits_since;
      wait.blocked_for = std::max(wait.current, now - blocker.shared_.outlasts_since.value_or(now));
      wait.total += wait.current;
    }
    all.push_back(wait);
  }
  return all;
}

}  // namespace graft::replication
