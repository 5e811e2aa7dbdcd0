#include "replication/commit/reservations.h"

#include <algorithm>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "replication/commit/commit_errors.h"

namespace graft::replication {
namespace {

prometheus::Counter& plain_counter(prometheus::Registry& registry, const char* name, const char* help) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add({});
}

}  // namespace

// ---- the table

Reservations::Reservations(env::Duration timeout, env::RoleHandle role, const env::Clock& clock,
                           prometheus::Registry& metrics)
    : timeout_(timeout),
      role_(std::move(role)),
      clock_(clock),
      waits_total_(plain_counter(metrics, "graft_write_waits_total",
                                 "How often a write began to wait for another one's reservation.")),
      wait_seconds_total_(plain_counter(metrics, "graft_write_wait_seconds_total",
                                        "The time that writes have waited for others' reservations.")) {}

// The former grant still counts during the search, so that the requests that waited for it do not come first.
void Reservations::request(Reservation& r, Extent extent) {
  GRAFT_CHECK(r.done_ == nullptr);
  if (r.age_ == 0) table_.emplace_hint(table_.end(), r.age_ = ++last_age_, &r);
  uncount(r);
  r.has_entered_ = true;
  r.overtakes_ = false;
  r.granted_ = blocker_of(r, extent).reservation == nullptr;
  r.requested_ = std::move(extent);
  r.requesting_shape_ = r.statement_.shape;
  unsettle_behind(r);
}

void Reservations::leave(Reservation& r) {
  GRAFT_CHECK(r.done_ == nullptr);
  uncount(r);
  uncounted_.erase(r.age_);
  table_.erase(std::exchange(r.age_, 0));
  r.granted_ = false;
  r.held_.reset();
  unsettle_behind(r);
}

void Reservations::try_count(Reservation& r) {
  GRAFT_CHECK(r.is_firm() && !r.is_counted_);
  r.is_counted_ = r.requested_.width == Extent::Width::kExact && ReservedTerms::can_count(*r.requested_.footprint);
  if (!r.is_counted_) return;
  counted_.add(*r.requested_.footprint);
  uncounted_.erase(r.age_);
}

void Reservations::uncount(Reservation& r) {
  if (std::exchange(r.is_counted_, false)) counted_.remove(*r.requested_.footprint);
  uncounted_.emplace(r.age_, &r);
}

bool Reservations::has_lapsed(const Reservation& r) const {
  const env::Duration since = r.idle_since_.load(std::memory_order_relaxed);
  return !r.leadership_->alive || (since != Reservation::kNotIdle && r.done_ == nullptr &&
                                   std::max(clock_.monotonic() - since, r.idle_in_the_way_) >= timeout_);
}

// Returns the youngest reservation in the way of `r` (null: a write without a reservation). Each waiter thus waits for
// its predecessor, and a release wakes only the next waiter. An idle client loses its reservation only here, when the
// reservation blocks another write.
template <class ObstacleOf>
Reservations::Blocker Reservations::find_blocker(const Table& candidates, graph::DatabaseNo database,
                                                 const Reservation* r, ObstacleOf obstacle_of) {
  if (timeout_ == env::Duration(0)) return {};
  const auto obstacle_from = [&](const Reservation& other) {
    if (&other == r || other.database_ != database) return Obstacle::kNone;
    Obstacle found = other.obstacle_of_owned([&](const Extent& owned) { return obstacle_of(other, owned); });
    if (found == Obstacle::kNone && !other.granted_ && other.is_queued_before(r))
      found = std::min(obstacle_of(other, other.requested_), Obstacle::kOrder);
    return found == Obstacle::kOrder && r != nullptr && r->overtakes_ ? Obstacle::kNone : found;
  };
  for (auto after = candidates.end(); after != candidates.begin();) {
    Reservation& other = *std::prev(after)->second;
    const Obstacle obstacle = obstacle_from(other);
    if (obstacle != Obstacle::kNone && !has_lapsed(other)) return {&other, obstacle};
    if (obstacle != Obstacle::kNone && other.done_ == nullptr) {
      other.lapsed_ = true;
      if (!other.has_changes_) other.lapsed_as_reader_ = true;
      leave(other);
    } else {
      --after;
    }
  }
  return {};
}

// A last attempt that has had its turn does not queue for it again.
Reservations::Blocker Reservations::blocker_of(const Reservation& r, const Extent& wanted) {
  Extent missing = wanted;
  if ((r.granted_ && r.requested_.is_last_attempt) || (r.held_ && r.held_->is_last_attempt))
    missing.is_last_attempt = false;
  const bool may_meet_counted = missing.width != Extent::Width::kExact || missing.is_last_attempt || r.borrowed_ ||
                                counted_.may_conflict(*missing.footprint);
  return find_blocker(
      may_meet_counted ? table_ : uncounted_, r.database_, &r,
      [&](const Reservation& other, const Extent& others) { return r.obstacle_between(missing, other, others); });
}

bool Reservations::admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own,
                         graph::WriteSet* written) {
  const auto obstacle_of = [&](const Reservation& other, const Extent& others) {
    return other.covers(others, *written) ? Obstacle::kData : Obstacle::kNone;
  };
  const WakingLock lock(*this);
  if (!table_.empty() && !written->has_written_system_records() &&
      find_blocker(counted_.may_conflict(*written) ? table_ : uncounted_, database, own, obstacle_of).reservation !=
          nullptr)
    return false;
  leadership.recent_writes.add(std::move(*written), database);
  return true;
}

// ---- waiting

// Oldest first.
std::vector<Reservation*> Reservations::waiters() const {
  std::vector<Reservation*> found;
  for (auto it = table_.begin(); it != table_.end() && found.size() < waiting_; ++it) {
    if (it->second->done_ != nullptr) found.push_back(it->second);
  }
  GRAFT_CHECK(found.size() == waiting_);
  return found;
}

void Reservations::block(Reservation& waiter, Blocker blocker) {
  GRAFT_CHECK(waiter.blocker_.reservation == nullptr && !waiter.granted_);
  waiter.culprit_ = blocker.reservation->culprit_for(waiter);
  waiter.blocker_ = blocker;
  waiter.blocked_since_ = clock_.monotonic();
  waiter.was_contended_ = blocker.reservation->was_contended_ = true;
  blocker.reservation->blocked_.push_back(&waiter);
  if (!waiter.blocked_.empty()) break_cycle(waiter);
}

void Reservations::unblock(Reservation& waiter) {
  Reservation* const blocker = std::exchange(waiter.blocker_, {}).reservation;
  if (blocker == nullptr) return;
  std::erase(blocker->blocked_, &waiter);
  const auto [user, shape] = std::exchange(waiter.culprit_, {});
  if (waiter.statement_.waits != nullptr)
    waiter.statement_.waits->add(user, shape ? *shape : std::string_view(), clock_.monotonic() - waiter.blocked_since_);
}

// Each waiter has one blocker at a time, so a new cycle passes through the newest wait. The victim of a deadlock keeps
// waiting, and fails only if the other transactions then change an answer that its client has received.
void Reservations::break_cycle(Reservation& waiter) {
  const auto priority = [](const Reservation& r) {
    const bool is_single_statement = r.statement_.number <= 1;  // clients do not expect such a transaction to fail
    return std::tuple(r.held_ && r.held_->is_last_attempt, r.least_width_, is_single_statement, r.failures_, ~r.age_);
  };
  // Two last attempts at once could deadlock. A further one therefore overtakes only if no other request can, and then
  // the one whose data is wanted.
  const auto right_of_way = [](const Reservation& r) {
    const auto wants_data = [](const Reservation* other) { return other->blocker_.obstacle == Obstacle::kData; };
    return std::pair(!r.requested_.is_last_attempt || (r.held_ && r.held_->is_last_attempt),
                     std::ranges::any_of(r.blocked_, wants_data));
  };
  Reservation *victim = &waiter, *queued = nullptr, *member = &waiter;
  size_t length = 0;
  do {
    if (member->blocker_.reservation == nullptr) return;
    ++length;
    GRAFT_CHECK(length <= waiting_);
    if (member->blocker_.obstacle == Obstacle::kOrder &&
        (queued == nullptr || right_of_way(*member) > right_of_way(*queued)))
      queued = member;
    if (priority(*member) < priority(*victim)) victim = member;
    member = member->blocker_.reservation;
  } while (member != &waiter);
  if (queued != nullptr) {
    queued->overtakes_ = true;
    unblock(*queued);
    return unsettled_.push_back(queued);
  }
  victim->held_.reset();
  victim->was_victim_ = true;
  unsettle_behind(*victim);
}

void Reservations::reconsider(Reservation& waiter) {
  if (waiter.done_ == nullptr) return;
  unblock(waiter);
  if (!waiter.leadership_->alive) return wake(waiter, leadership_lost_in_transaction());
  const Blocker blocker = blocker_of(waiter, waiter.requested_);
  waiter.granted_ = blocker.reservation == nullptr;
  waiter.granted_ ? wake(waiter, {}) : block(waiter, blocker);
}

void Reservations::unsettle_behind(Reservation& changed) {
  for (Reservation* waiter : std::exchange(changed.blocked_, {})) {
    unblock(*waiter);
    unsettled_.push_back(waiter);
  }
}

Reservations::Done Reservations::end_wait(Reservation& waiter) {
  GRAFT_CHECK(waiter.done_ != nullptr);
  const env::Duration took = clock_.monotonic() - waiter.waits_since_;
  waiter.waited_ += took;
  wait_seconds_total_.Increment(std::chrono::duration<double>(took).count());
  unblock(waiter);
  --waiting_;
  return std::exchange(waiter.done_, nullptr);
}

void Reservations::wake(Reservation& waiter, Status status) {
  woken_.emplace_back(end_wait(waiter), std::move(status));
}

// A callback may own the last reference to a reservation, and a role that has stopped destroys its tasks at once. The
// callbacks are therefore posted without the lock.
void Reservations::unlock_and_wake() {
  while (!unsettled_.empty())
    for (Reservation* waiter : std::exchange(unsettled_, {})) reconsider(*waiter);
  std::vector<std::pair<Done, Status>> woken = std::exchange(woken_, {});
  mutex_.unlock();
  if (woken.empty()) return;
  role_.post([woken = std::move(woken)] {
    for (const auto& [done, status] : woken) done(status);
  });
}

std::vector<Reservations::Done> Reservations::end_all_waits() {
  std::vector<Done> ended;
  const WakingLock lock(*this);
  for (Reservation* waiter : waiters()) {
    ended.push_back(end_wait(*waiter));
    leave(*waiter);
  }
  return ended;
}

void Reservations::fail_waiters(const Error& error) {
  for (const Done& done : end_all_waits()) done(error);
}

void Reservations::forget_waiters() { end_all_waits(); }

void Reservations::keep_watch() {
  remembers_ = !memory_.empty();
  if ((waiting_ == 0 && memory_.empty()) || std::exchange(ticking_, true)) return;
  role_.post_after(kTick, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->tick();
  });
}

void Reservations::tick() {
  const WakingLock lock(*this);
  ticking_ = false;
  const env::Duration now = clock_.monotonic();
  memory_.forget_old(now);
  for (Reservation* waiter : waiters()) {
    const auto& interruption = waiter->requester_.interruption;
    if (std::optional<Error> why = interruption ? interruption() : std::nullopt) {
      wake(*waiter, std::move(*why));
      leave(*waiter);
      continue;
    }
    Reservation* const blocker = waiter->blocker_.reservation;
    if (blocker == nullptr) continue;  // the blocker has left during this tick
    if (std::exchange(blocker->last_sampled_, now) != now && blocker->idle_since_.load() != Reservation::kNotIdle)
      blocker->idle_in_the_way_ += kTick;
    if (has_lapsed(*blocker)) {
      if (waiter->leadership_->alive) waiter->outlasted_blocker_ = true;
      unsettled_.push_back(waiter);
    }
  }
  keep_watch();
}

std::vector<WriteWait> Reservations::waits() const {
  std::vector<WriteWait> all;
  std::unordered_map<const Reservation*, const Reservation*> heads;  // of the queues of the waiters so far
  MutexLock lock(mutex_);
  for (const auto& [age, r] : table_) {
    WriteWait wait{.transaction = r->requester_.transaction, .total = r->waited_};
    if (const Reservation* head = r->blocker_.reservation) {
      while (head->blocker_.reservation != nullptr)
        head = heads.contains(head) ? heads[head] : head->blocker_.reservation;
      heads[r] = head;
      wait.blocked_by = head->requester_.transaction;
      wait.current = clock_.monotonic() - r->waits_since_;
      wait.total += wait.current;
    }
    all.push_back(wait);
  }
  return all;
}

}  // namespace graft::replication
