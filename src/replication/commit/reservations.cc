#include "replication/commit/reservations.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "replication/commit/commit_errors.h"

namespace graft::replication {
namespace {

using Width = Extent::Width;

prometheus::Counter& plain_counter(prometheus::Registry& registry, const char* name, const char* help) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(registry).Add({});
}

}  // namespace

// A scoped lock that posts the callbacks of woken waiters after unlocking.
class ABSL_SCOPED_LOCKABLE Reservations::WakingLock {
 public:
  explicit WakingLock(Reservations& all) ABSL_EXCLUSIVE_LOCK_FUNCTION(all.mutex_) : all_(all) { all.mutex_.lock(); }
  ~WakingLock() ABSL_UNLOCK_FUNCTION() { all_.unlock_and_wake(); }
  WakingLock(const WakingLock&) = delete;
  WakingLock& operator=(const WakingLock&) = delete;

 private:
  Reservations& all_;
};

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

void Reservations::enter(Reservation& r) {
  GRAFT_CHECK(r.done_ == nullptr);
  if (r.age_ == 0) table_.emplace(r.age_ = ++last_age_, &r);
}

void Reservations::leave(Reservation& r) {
  GRAFT_CHECK(r.done_ == nullptr);
  table_.erase(std::exchange(r.age_, 0));
  r.firm_ = false;
}

void Reservations::lose(Reservation& r) {
  enter(r);
  r.firm_ = false;
  ++r.losses_;
  const Width earned = r.losses_ == 1 ? Width::kExact : r.losses_ == 2 ? Width::kOutline : Width::kDatabase;
  r.extent_.width = std::max(r.least_width_, earned);
  reconsider_behind(r.age_);
}

bool Reservations::has_lapsed(const Reservation& r) const {
  const env::Duration since = r.idle_since_.load(std::memory_order_relaxed);
  return !r.leadership_->alive || (since != Reservation::kNotIdle && r.done_ == nullptr &&
                                   std::max(clock_.monotonic() - since, r.idle_in_the_way_) >= timeout_);
}

// Returns the youngest conflicting reservation ahead of `r` (null: a write without a reservation), or 0. Each waiter
// thus waits for its predecessor, and a release wakes only the next waiter. An idle client loses its reservation only
// here, when the reservation blocks another write.
template <class Clashes>
Reservations::Age Reservations::find_ahead(graph::DatabaseNo database, const Reservation* r, Clashes clashes) {
  if (timeout_ == env::Duration(0)) return 0;
  for (auto after = table_.end(); after != table_.begin();) {
    Reservation& other = *std::prev(after)->second;
    const bool in_the_way = &other != r && other.database_ == database && other.is_ahead_of(r) && clashes(other);
    if (in_the_way && !has_lapsed(other)) return other.age_;
    if (in_the_way && other.done_ == nullptr) {
      other.lapsed_ = true;
      leave(other);  // the next tick reconsiders the remaining waiters of `other`
    } else {
      --after;
    }
  }
  return 0;
}

Reservations::Age Reservations::blocker_of(const Reservation& r) {
  return find_ahead(r.database_, &r, [&](const Reservation& other) {
    // Serialise the runs of a statement that has conflicted repeatedly.
    return other.covers(r) || r.covers(other) || (r.borrowed_ && other.requester_.statement == r.requester_.statement);
  });
}

bool Reservations::admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own,
                         graph::WriteSet* written) {
  MutexLock lock(mutex_);
  if (!table_.empty() && !written->has_written_system_records() &&
      find_ahead(database, own, [&](const Reservation& other) { return other.covers(*written); }) != 0)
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

void Reservations::reconsider(Reservation& waiter) {
  GRAFT_CHECK(!waiter.firm_);
  if (!waiter.leadership_->alive) return wake(waiter, leadership_lost_in_transaction());
  waiter.waits_for_ = blocker_of(waiter);
  if (waiter.waits_for_ == 0) wake(waiter, {});
}

void Reservations::reconsider_behind(Age changed) {
  for (Reservation* waiter : waiters()) {
    if (waiter->waits_for_ == changed) reconsider(*waiter);
  }
}

Reservations::Done Reservations::end_wait(Reservation& waiter) {
  GRAFT_CHECK(waiter.done_ != nullptr);
  const env::Duration took = clock_.monotonic() - waiter.waits_since_;
  waiter.waited_ = waiter.waited_.value_or(env::Duration(0)) + took;
  wait_seconds_total_.Increment(std::chrono::duration<double>(took).count());
  waiter.waits_for_ = 0;
  --waiting_;
  return std::exchange(waiter.done_, nullptr);
}

void Reservations::wake(Reservation& waiter, Status status) {
  woken_.emplace_back(end_wait(waiter), std::move(status));
}

// A callback may own the last reference to a reservation, and a role that has stopped destroys its tasks at once. The
// callbacks are therefore posted without the lock.
void Reservations::unlock_and_wake() {
  std::vector<std::pair<Done, Status>> woken = std::exchange(woken_, {});
  mutex_.unlock();
  if (woken.empty()) return;
  role_.post([woken = std::move(woken)] {
    for (const auto& [done, status] : woken) done(status);
  });
}

std::vector<Reservations::Done> Reservations::end_all_waits() {
  std::vector<Done> ended;
  MutexLock lock(mutex_);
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
    const auto blocker = table_.find(waiter->waits_for_);
    if (blocker != table_.end() && std::exchange(blocker->second->last_sampled_, now) != now &&
        blocker->second->idle_since_.load() != Reservation::kNotIdle)
      blocker->second->idle_in_the_way_ += kTick;
    if (blocker == table_.end() || has_lapsed(*blocker->second)) {
      reconsider(*waiter);
    } else {
      GRAFT_CHECK(blocker->second->is_ahead_of(waiter));
    }
  }
  keep_watch();
}

std::vector<WriteWait> Reservations::waits() const {
  std::vector<WriteWait> all;
  // The transaction at the head of each waiter's queue. One pass suffices, since no waiter waits for a younger waiter.
  std::unordered_map<Age, uint64_t> heads;
  MutexLock lock(mutex_);
  for (const auto& [age, r] : table_) {
    WriteWait wait{.transaction = r->requester_.transaction, .total = r->waited_.value_or(env::Duration(0))};
    if (const auto blocker = table_.find(r->waits_for_); blocker != table_.end()) {
      const auto head = heads.find(blocker->first);
      wait.blocked_by = heads[age] = head != heads.end() ? head->second : blocker->second->requester_.transaction;
      wait.current = clock_.monotonic() - r->waits_since_;
      wait.total += wait.current;
    }
    all.push_back(wait);
  }
  return all;
}

// ---- one reservation

Reservation::Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership,
                         graph::DatabaseNo database, Requester requester)
    : all_(std::move(all)), leadership_(std::move(leadership)), database_(database), requester_(std::move(requester)) {}

// Every reservation is ahead of an `other` that is null or not yet in the table.
bool Reservation::is_ahead_of(const Reservation* other) const {
  return firm_ || other == nullptr || other->age_ == 0 || (!other->firm_ && age_ < other->age_);
}

bool Reservation::covers(const graph::WriteSet& written) const {
  return extent_.width == Width::kDatabase ||
         (extent_.width == Width::kOutline && extent_.read.meets(written.outline())) ||
         (extent_.footprint != nullptr && conflicts(extent_.footprint->read, written));
}

// Whether `other` has written, or is expected to write, data that this reservation covers.
bool Reservation::covers(const Reservation& other) const {
  return extent_.width == Width::kDatabase ||
         (extent_.width == Width::kOutline && extent_.read.meets(other.extent_.written)) ||
         (other.extent_.footprint != nullptr && covers(other.extent_.footprint->written));
}

bool Reservation::reserve_as_remembered() {
  MutexLock lock(all_->mutex_);
  if (age_ != 0 || recalled_ || requester_.statement == 0) return false;
  std::optional<Extent> remembered = all_->memory_.recall(requester_.statement, all_->clock_.monotonic());
  if (!remembered) return false;
  extent_ = std::move(*remembered);
  least_width_ = extent_.width;
  recalled_ = true;
  borrowed_ = extent_.footprint != nullptr;
  all_->enter(*this);
  return true;
}

void Reservation::reserve_database() {
  MutexLock lock(all_->mutex_);
  extent_.width = least_width_ = Width::kDatabase;
  all_->enter(*this);
}

bool Reservation::extend(Footprint* claimed, const Footprint& news, absl::FunctionRef<bool()> is_valid) {
  MutexLock lock(all_->mutex_);
  if (!firm_ || extent_.footprint.get() != claimed || !is_valid()) return false;
  claimed->read.add(news.read);
  claimed->written.add(news.written);
  extent_.read.add(news.read.outline());
  extent_.written.add(news.written.outline());
  return all_->blocker_of(*this) == 0;
}

Claim Reservation::claim(std::shared_ptr<const Footprint> footprint, storage::VersionNo base) {
  const bool exempt = footprint->written.has_written_system_records() && !footprint->read.has_read_whole_graph();
  if (exempt) release();
  const Reservations::WakingLock lock(*all_);
  if (firm_ && extent_.footprint == footprint) return Claim::kFirm;
  if (exempt) footprint = nullptr;
  extent_.footprint.swap(footprint);  // the old footprint is freed after the lock is released
  if (exempt) return Claim::kFirm;
  borrowed_ = false;
  extent_.read.add(extent_.footprint->read.outline());
  extent_.written.add(extent_.footprint->written.outline());
  if (!leadership_->recent_writes.validate(extent_.footprint->read, base, database_).ok()) {
    all_->lose(*this);
    return Claim::kStale;
  }
  all_->enter(*this);
  extent_.width = least_width_;
  firm_ = all_->blocker_of(*this) == 0;
  all_->reconsider_behind(age_);
  return firm_ ? Claim::kFirm : Claim::kBlocked;
}

void Reservation::lose() {
  const Reservations::WakingLock lock(*all_);
  if (extent_.footprint != nullptr) all_->lose(*this);
}

void Reservation::queue(graph::WriteSet written) {
  auto footprint = std::make_shared<const Footprint>(Footprint{.written = std::move(written)});
  const Reservations::WakingLock lock(*all_);
  all_->enter(*this);
  firm_ = false;
  extent_.width = least_width_;
  extent_.footprint.swap(footprint);
  extent_.written.add(extent_.footprint->written.outline());
  all_->reconsider_behind(age_);
}

void Reservation::wait(std::function<void(Status)> done) {
  Status status;
  {
    MutexLock lock(all_->mutex_);
    GRAFT_CHECK(!firm_ && done_ == nullptr);
    idle_since_ = kNotIdle;
    const Reservations::Age blocker = age_ != 0 && leadership_->alive ? all_->blocker_of(*this) : 0;
    if (blocker != 0 && all_->waiting_ < Reservations::kMaxWaiting) {
      done_ = std::move(done);
      waits_for_ = blocker;
      waits_since_ = all_->clock_.monotonic();
      ++all_->waiting_;
      all_->waits_total_.Increment();
      return all_->keep_watch();
    }
    if (!leadership_->alive) status = leadership_lost_in_transaction();
    if (blocker != 0) {
      status = Error{ErrorCode::kOverloaded,
                     fmt::format("{} writes are waiting already; try again later", Reservations::kMaxWaiting)};
    }
  }
  done(std::move(status));
}

void Reservation::set_idle(bool idle) {
  idle_since_.store(idle ? all_->clock_.monotonic() : kNotIdle, std::memory_order_relaxed);
}

void Reservation::release(bool committed) {
  const Reservations::WakingLock lock(*all_);
  const Reservations::Age age = age_;
  if (age == 0) return;
  if (committed && firm_ && requester_.statement != 0 && (losses_ > 0 || !all_->memory_.empty())) {
    all_->memory_.note_commit(requester_.statement, {extent_.footprint, recalled_, waited_.has_value(), losses_ > 0},
                              all_->clock_.monotonic());
    all_->keep_watch();
  }
  if (done_ != nullptr)
    all_->wake(*this, Error{ErrorCode::kTransactionTerminated, "the transaction ended while it waited"});
  all_->leave(*this);
  all_->reconsider_behind(age);
}

// Do not widen the retry's reservation after an idle timeout: it would time out again, and block more writers.
void Reservation::remember_failure() {
  MutexLock lock(all_->mutex_);
  if (requester_.statement == 0 || lapsed_ || all_->timeout_ == env::Duration(0)) return;
  all_->memory_.note_failure(requester_.statement, extent_, least_width_, all_->clock_.monotonic());
  all_->keep_watch();
}

}  // namespace graft::replication
