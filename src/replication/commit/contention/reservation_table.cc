#include "replication/commit/contention/reservation_table.h"

#include <algorithm>
#include <utility>

#include "base/dcheck.h"
#include "replication/commit/contention/rules.h"

namespace graft::replication {

// ---- conflicts

ReservationTable::Obstacle ReservationTable::obstacle_between(const Footprint* needed, const Footprint* guessed,
                                                              const Request& other) {
  const auto meet = [](const Footprint* own, const std::shared_ptr<const Footprint>& requested) {
    return own != nullptr && requested != nullptr && own->conflicts_with(*requested);
  };
  if (meet(needed, other.needed)) return Obstacle::kData;
  const bool by_guess = meet(guessed, other.guessed) || meet(guessed, other.needed) || meet(needed, other.guessed);
  return by_guess ? Obstacle::kGuess : Obstacle::kNone;
}

ReservationTable::Obstacle ReservationTable::Entry::obstacle_to(const Request& other) const {
  Obstacle worst = Obstacle::kNone;
  const auto is_data = [&](const Footprint* needed, const Footprint* guessed) {
    worst = std::max(worst, obstacle_between(needed, guessed, other));
    return worst == Obstacle::kData;
  };
  if (state_ == State::kGranted && is_data(request_.needed.get(), request_.guessed.get())) return worst;
  if (kept_needed_.any_part([&](const Footprint& part) { return is_data(&part, nullptr); })) return worst;
  const auto is_in_the_way = [&](const Footprint& part) {
    return obstacle_between(nullptr, &part, other) != Obstacle::kNone;
  };
  return worst == Obstacle::kNone && kept_guessed_.any_part(is_in_the_way) ? Obstacle::kGuess : worst;
}

// `likely` spares the search in a queue for popular data, whose waiters all get the same blocker.
ReservationTable::Blocker ReservationTable::find_blocker(const Entry& entry, const Request& request,
                                                         const Entry* likely) {
  const auto try_holder = [&](uint64_t id) -> Blocker {
    Entry& other = *entries_.at(id);
    if (&other == &entry || other.database_ != entry.database_) return {};
    const Obstacle obstacle = other.obstacle_to(request);
    return obstacle <= entry.wait_.ignores || remove_if_lapsed(other) ? Blocker() : Blocker(&other, obstacle);
  };
  if (likely != nullptr && likely->state_ == State::kGranted)
    if (const Blocker found = try_holder(likely->id_); found.first != nullptr) return found;
  absl::btree_set<uint64_t> holders;
  if (request.needed != nullptr) index_.find(*request.needed, &holders);
  if (request.guessed != nullptr) index_.find(*request.guessed, &holders);
  for (const uint64_t id : holders)
    if (const Blocker found = try_holder(id); found.first != nullptr) return found;

  for (const auto& [number, other] : barriers_) {
    if (number >= entry.wait_.number || entry.wait_.ignores >= Obstacle::kBarrier) break;
    // A barrier does not stop the writes that its waiter has to wait for anyway.
    if (other->database_ == entry.database_ &&
        obstacle_between(request.needed.get(), request.guessed.get(), other->request_) != Obstacle::kNone &&
        entry.obstacle_to(other->request_) == Obstacle::kNone)
      return {other, Obstacle::kBarrier};
  }
  return {};
}

bool ReservationTable::is_reserved(graph::DatabaseNo database, const graph::WriteSet& written, const Entry* own) {
  if (index_.empty()) return false;
  absl::btree_set<uint64_t> holders;
  index_.find(written, &holders);
  const auto is_changed = [&](const Footprint& part) { return part.is_changed_by(written); };
  const bool found = std::ranges::any_of(holders, [&](uint64_t id) {
    Entry& other = *entries_.at(id);
    if (&other == own || other.database_ != database) return false;
    const auto is_granted = [&](const std::shared_ptr<const Footprint>& part) {
      return other.state_ == State::kGranted && part != nullptr && is_changed(*part);
    };
    return (is_granted(other.request_.needed) || is_granted(other.request_.guessed) ||
            other.kept_needed_.any_part(is_changed) || other.kept_guessed_.any_part(is_changed)) &&
           !remove_if_lapsed(other);
  });
  if (unsettled_.empty()) return found;
  settle();  // a waiter may take the place of a lapsed entry
  return is_reserved(database, written, own);
}

// ---- changes of state

// The former grant still counts during the search, so that the requests that waited for it do not come first.
void ReservationTable::request(Entry& entry, Request request) {
  GRAFT_CHECK(entry.state_ != State::kWaiting);
  if (entry.state_ == State::kAbsent) entries_.emplace(entry.id_ = ++last_number_, &entry);
  const Blocker blocker = find_blocker(entry, request);
  entry.request_ = std::move(request);
  if (entry.state_ == State::kGranted) unsettle_behind(entry);
  if (blocker.first == nullptr) {
    grant(entry);
  } else {
    entry.state_ = State::kWaiting;
    entry.wait_.number = entry.wait_.last_earlier = ++last_number_;
    waiters_.emplace(entry.wait_.number, &entry);
    block(entry, blocker);
  }
  settle();
}

void ReservationTable::grant(Entry& entry) {
  if (entry.request_.needed != nullptr) index_.add(entry.id_, *entry.request_.needed);
  if (entry.request_.guessed != nullptr) index_.add(entry.id_, *entry.request_.guessed);
  end_wait(entry, State::kGranted);
}

void ReservationTable::keep(Entry& entry) {
  GRAFT_CHECK(entry.state_ == State::kGranted);
  entry.kept_needed_.add(std::exchange(entry.request_.needed, nullptr));
  entry.kept_guessed_.add(std::exchange(entry.request_.guessed, nullptr));
  entry.state_ = State::kHolding;
}

void ReservationTable::keep_only(Entry& entry, const Footprint& guessed) {
  if (entry.state_ != State::kHolding) return;
  entry.kept_needed_ = {};
  if (!std::exchange(entry.kept_guessed_, {}).empty()) entry.kept_guessed_.add(std::make_shared<Footprint>(guessed));
  entry.on_loss();
  unsettle_behind(entry);
  settle();
}

void ReservationTable::leave(Entry& entry) {
  if (entry.state_ != State::kAbsent) remove(entry);
  settle();
}

bool ReservationTable::remove_if_lapsed(Entry& entry) {
  if (!entry.has_lapsed()) return false;
  trace_rule(ContentionRule::kLapse);
  entry.on_eviction(Eviction::kLapse);
  remove(entry);
  return true;
}

void ReservationTable::remove(Entry& entry) {
  entries_.erase(entry.id_);
  drop_kept(entry);
  end_wait(entry, State::kAbsent);
}

void ReservationTable::drop_kept(Entry& entry) {
  index_.remove(entry.id_);
  entry.kept_needed_ = {};
  entry.kept_guessed_ = {};
  entry.on_loss();
  unsettle_behind(entry);
}

void ReservationTable::end_wait(Entry& entry, State next) {
  if (std::exchange(entry.state_, next) != State::kWaiting) return;
  unblock(entry);
  waiters_.erase(entry.wait_.number);
  barriers_.erase(entry.wait_.number);
  entry.wait_ = {};
  entry.on_wait_ended();
}

// ---- waits

void ReservationTable::block(Entry& waiter, Blocker blocker) {
  GRAFT_CHECK(waiter.blocker_ == nullptr && waiter.state_ == State::kWaiting);
  Entry::Wait& wait = waiter.wait_;
  std::tie(waiter.blocker_, wait.obstacle) = blocker;
  wait.blocked_since = clock_.monotonic();
  waiter.blocker_->blocked_.push_back(&waiter);
  if (waiter.blocker_->id_ > wait.last_earlier && barriers_.emplace(wait.number, &waiter).second) {
    trace_rule(ContentionRule::kBarrier);
    wait.barrier_until = wait.blocked_since + std::exchange(wait.next_barrier, 2 * wait.next_barrier);
  }
  waiter.on_blocked();
  if (!waiter.blocked_.empty()) break_cycle(waiter);
}

void ReservationTable::unblock(Entry& waiter) {
  if (waiter.blocker_ == nullptr) return;
  Entry& blocker = *std::exchange(waiter.blocker_, nullptr);
  std::erase(blocker.blocked_, &waiter);
  waiter.on_unblocked(blocker, clock_.monotonic() - waiter.wait_.blocked_since);
}

// Each waiter has one blocker, so a new cycle passes through the newest wait. The victim of a deadlock keeps waiting.
void ReservationTable::break_cycle(Entry& waiter) {
  Entry *victim = &waiter, *weakest = &waiter;
  size_t length = 1;
  for (Entry* member = waiter.blocker_; member != &waiter; member = member->blocker_, ++length) {
    if (member->blocker_ == nullptr) return;
    GRAFT_CHECK(length < waiters_.size());
    if (member->order() > victim->order()) victim = member;
    if (std::pair(member->wait_.obstacle, member->order()) < std::pair(weakest->wait_.obstacle, weakest->order()))
      weakest = member;
  }
  const bool is_deadlock = weakest->wait_.obstacle == Obstacle::kData;
  trace_rule(is_deadlock ? ContentionRule::kDeadlock : ContentionRule::kCyclePassed);
  if (is_deadlock) {
    victim->on_eviction(Eviction::kDeadlock);
    return drop_kept(*victim);
  }
  weakest->wait_.ignores = weakest->wait_.obstacle;
  unsettle(*weakest);
}

void ReservationTable::unsettle(Entry& waiter) {
  unblock(waiter);
  unsettled_.push_back(&waiter);
}

void ReservationTable::unsettle_behind(Entry& changed) {
  for (Entry* waiter : std::exchange(changed.blocked_, {})) unsettle(*waiter);
}

void ReservationTable::settle() {
  while (!unsettled_.empty()) {
    std::vector<Entry*> waiters = std::exchange(unsettled_, {});
    std::ranges::sort(waiters, {}, &Entry::order);
    const Entry* last_granted = nullptr;
    for (Entry* waiter : waiters) {
      if (waiter->state_ != State::kWaiting || waiter->blocker_ != nullptr) continue;
      const Blocker blocker = find_blocker(*waiter, waiter->request_, last_granted);
      if (blocker.first == nullptr) last_granted = waiter;
      blocker.first == nullptr ? grant(*waiter) : block(*waiter, blocker);
    }
  }
  GRAFT_DCHECK(is_consistent());
}

void ReservationTable::tick() {
  const env::Duration now = clock_.monotonic();
  for (const auto& [number, waiter] : absl::btree_map<uint64_t, Entry*>(waiters_)) {
    if (waiter->blocker_ == nullptr || remove_if_lapsed(*waiter->blocker_)) continue;
    Entry::Wait& wait = waiter->wait_;
    if (now >= wait.barrier_until && barriers_.erase(number) != 0) {
      trace_rule(ContentionRule::kBarrierLifted);
      wait.last_earlier = last_number_;
      unsettle_behind(*waiter);
    }
    if (waiter->request_.guessed != nullptr && wait.obstacle != Obstacle::kData &&
        now - wait.blocked_since >= waiter->request_.patience) {
      trace_rule(ContentionRule::kGuessWaived);
      waiter->request_.guessed = nullptr;
      unsettle(*waiter);
      unsettle_behind(*waiter);
    }
  }
  settle();
}

bool ReservationTable::is_consistent() const {
  size_t waiting = 0, blocked = 0;
  for (const auto& [id, entry] : entries_) {
    if (entry->state_ == State::kAbsent || (entry->state_ == State::kWaiting) != (entry->blocker_ != nullptr))
      return false;
    waiting += waiters_.count(entry->wait_.number);
    blocked += static_cast<size_t>(std::ranges::count(entry->blocked_, entry, &Entry::blocker_));
    size_t length = 0;
    for (const Entry* other = entry->blocker_; other != nullptr; other = other->blocker_)
      if (++length > waiters_.size() || other->database_ != entry->database_) return false;
  }
  return waiting == waiters_.size() && blocked == waiting && unsettled_.empty() &&
         std::ranges::includes(waiters_, barriers_);
}

}  // namespace graft::replication
