// One write's side of reservations.h.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/reservations.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

Reservation::Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership,
                         graph::DatabaseNo database, Requester requester)
    : all_(std::move(all)),
      leadership_(std::move(leadership)),
      database_(database),
      requester_(std::move(requester)),
      intents_(all_->predictor_),
      attempt_{requester_.statement, requester_.parameters, all_->failures_noted_},
      statement_(requester_.tag) {}

// ---- conflicts between extents

bool Reservation::covers(const Extent& extent, const graph::WriteSet& written) const {
  return extent.width == Extent::Width::kDatabase ||
         (extent.width == Extent::Width::kOutline && outlines_.read.meets(written.outline())) ||
         (extent.footprint != nullptr && conflicts(extent.footprint->read, written));
}

// Whether `other` has written, or is expected to write, data that this reservation's extent covers.
bool Reservation::covers(const Extent& extent, const Reservation& other, const Extent& others) const {
  return extent.width == Extent::Width::kDatabase ||
         (extent.width == Extent::Width::kOutline && outlines_.read.meets(other.outlines_.written)) ||
         (others.footprint != nullptr && covers(extent, others.footprint->written));
}

Reservation::Obstacle Reservation::obstacle_between(const Extent& extent, const Reservation& other,
                                                    const Extent& others) const {
  if (covers(extent, other, others) || other.covers(others, *this, extent)) return Obstacle::kData;
  // A borrowed footprint is only a guess, so the runs of such a statement go one by one.
  const bool take_turns = (extent.is_last_attempt && others.is_last_attempt) ||
                          (borrowed_ && attempt_.statement == other.attempt_.statement);
  return take_turns ? Obstacle::kOrder : Obstacle::kNone;
}

// Whether this request comes before that of `other`, which is null for a write without a reservation. A request that
// has to wait for `other` anyway does not.
bool Reservation::is_queued_before(const Reservation* other) const {
  if (other == nullptr || other->age_ == 0) return true;
  const auto obstacle_of = [&](const Extent& owned) { return obstacle_between(requested_, *other, owned); };
  return age_ < other->age_ && other->obstacle_of_owned(obstacle_of) == Obstacle::kNone;
}

// The statement that has reserved the data that `waiter` wants. In a queue, that is the statement at its head.
Reservation::Culprit Reservation::culprit_for(const Reservation& waiter) const {
  if (blocker_.reservation != nullptr) return culprit_;
  const auto first = std::ranges::find_if(first_claims_, [&](const Claimed& claimed) {
    return obstacle_between({.footprint = claimed.footprint}, waiter, waiter.requested_) == Obstacle::kData;
  });
  return {requester_.user, first != first_claims_.end() ? first->shape : requesting_shape_};
}

// ---- requests

Extent Reservation::extent_of(std::shared_ptr<const Footprint> footprint) const {
  return {least_width_, std::move(footprint), failures_ >= ConflictMemory::kMaxFailures};
}

// The next run may read other data, so repeated losses widen the request.
Extent Reservation::widened_after_loss(std::shared_ptr<const Footprint> footprint) {
  using enum Extent::Width;
  const int excess = ++losses_ - (footprint->size() < ConflictMemory::kCostlyRun ? kExactRerunsOfSmallWrite : 1);
  Extent extent = extent_of(std::move(footprint));
  extent.width = std::max(extent.width, excess <= 0 ? kExact : excess == 1 ? kOutline : kDatabase);
  return extent;
}

bool Reservation::reserve_as_remembered() {
  const Reservations::WakingLock lock(*all_);
  if (age_ != 0 || recalled_ || attempt_.statement == 0) return false;
  std::optional<Extent> remembered = all_->memory_.recall(attempt_, &outlines_);
  if (!remembered) return false;
  least_width_ = remembered->width;
  recalled_ = true;
  borrowed_ = remembered->footprint != nullptr;
  claims_each_run_ = !borrowed_;
  all_->request(*this, std::move(*remembered));
  return true;
}

void Reservation::reserve_database() {
  const Reservations::WakingLock lock(*all_);
  least_width_ = Extent::Width::kDatabase;
  all_->request(*this, extent_of(requested_.footprint));
}

bool Reservation::extend(Footprint* claimed, std::shared_ptr<const Footprint> news,
                         absl::FunctionRef<bool()> is_valid) {
  const Reservations::WakingLock lock(*all_);
  const Extent more = extent_of(std::move(news));
  if (!is_firm() || requested_.footprint.get() != claimed || more.is_last_attempt != requested_.is_last_attempt ||
      !is_valid())
    return false;
  all_->uncount(*this);
  outlines_.add(more.footprint->read.outline(), more.footprint->written.outline());
  if (all_->blocker_of(*this, more).reservation != nullptr) return false;
  claimed->read.add(more.footprint->read);
  claimed->written.add(more.footprint->written);
  requesting_shape_ = statement_.shape;
  return true;
}

Claim Reservation::claim(std::shared_ptr<const Footprint> footprint, storage::VersionNo base) {
  const bool exempt = footprint->written.has_written_system_records() && !footprint->read.has_read_whole_graph();
  if (exempt) release();
  std::shared_ptr<const Footprint> previous;  // freed after the lock is released
  const Reservations::WakingLock lock(*all_);
  previous = requested_.footprint;
  if (exempt) requested_.footprint = nullptr;
  if (exempt || (is_firm() && previous == footprint)) return Claim::kFirm;
  base_ = base;
  borrowed_ = false;
  outlines_.add(footprint->read.outline(), footprint->written.outline());
  if (!leadership_->recent_writes.validate(footprint->read, base, database_).ok()) {
    all_->request(*this, widened_after_loss(std::move(footprint)));
    return Claim::kStale;
  }
  all_->request(*this, extent_of(footprint));
  if (!granted_) return Claim::kBlocked;
  held_ = requested_;
  all_->try_count(*this);
  // The footprint of the last whole claim is extended in place, and then stands for later statements too.
  if (first_claims_.size() + 1 < kWholeClaims && footprint->size() < ConflictMemory::kCostlyRun)
    first_claims_.push_back({statement_.shape, std::move(footprint)});
  return Claim::kFirm;
}

void Reservation::lose() {
  const Reservations::WakingLock lock(*all_);
  if (requested_.footprint != nullptr) all_->request(*this, widened_after_loss(requested_.footprint));
}

void Reservation::queue(graph::WriteSet written) {
  auto footprint = std::make_shared<const Footprint>(Footprint{.written = std::move(written)});
  const Reservations::WakingLock lock(*all_);
  outlines_.written.add(footprint->written.outline());
  all_->request(*this, extent_of(std::move(footprint)));
}

void Reservation::wait(std::function<void(Status)> done) {
  Status status;
  {
    const Reservations::WakingLock lock(*all_);
    GRAFT_CHECK(done_ == nullptr);
    idle_since_ = kNotIdle;
    if (!leadership_->alive) {
      status = leadership_lost_in_transaction();
    } else if (age_ != 0 && !granted_) {
      const Reservations::Blocker blocker = all_->blocker_of(*this, requested_);
      granted_ = blocker.reservation == nullptr;
      if (!granted_ && all_->waiting_ < Reservations::kMaxWaiting) {
        done_ = std::move(done);
        waits_since_ = all_->clock_.monotonic();
        ++all_->waiting_;
        all_->waits_total_.Increment();
        all_->block(*this, blocker);
        return all_->keep_watch();
      }
      if (!granted_) {
        status = Error{ErrorCode::kOverloaded,
                       fmt::format("{} writes are waiting already; try again later", Reservations::kMaxWaiting)};
      }
    }
  }
  done(std::move(status));
}

void Reservation::set_idle(bool idle) {
  idle_since_.store(idle ? all_->clock_.monotonic() : kNotIdle, std::memory_order_relaxed);
}

void Reservation::release(bool committed) {
  if (!has_entered_) return;
  const Reservations::WakingLock lock(*all_);
  if (age_ == 0) return;
  if (committed && is_firm() && attempt_.statement != 0 && (losses_ > 0 || !all_->memory_.empty())) {
    all_->memory_.note_commit(attempt_, {requested_.footprint, recalled_, losses_ > 0}, all_->clock_.monotonic());
    all_->keep_watch();
  }
  if (done_ != nullptr)
    all_->wake(*this, Error{ErrorCode::kTransactionTerminated, "the transaction ended while it waited"});
  all_->leave(*this);
}

void Reservation::remember_failure() {
  intents_.set_muted(false);
  MutexLock lock(all_->mutex_);
  // After an idle timeout, more protection would only time out again, and block more writers.
  if (attempt_.statement == 0 || lapsed_ || all_->timeout_ == env::Duration(0)) return;
  const graph::ReadSet nothing;
  const graph::ReadSet& read = requested_.footprint != nullptr ? requested_.footprint->read : nothing;
  graph::TermSet contested = leadership_->recent_writes.contested_part(read, base_, database_);
  // The retry has to be recognised at its first intent, or else the retry could lose a deadlock over that data.
  constexpr size_t kMaxRememberedWrites = 64;
  if (requested_.footprint != nullptr && requested_.footprint->written.size() <= kMaxRememberedWrites)
    read.collect_changed(requested_.footprint->written, &contested);
  all_->memory_.note_failure(attempt_,
                             {.read = read,
                              .contested = std::move(contested),
                              .outlines = outlines_,
                              .was_protected = !has_unreserved_reads_ && !was_victim_},
                             all_->clock_.monotonic());
  all_->failures_noted_ = all_->memory_.failures_noted();
  all_->keep_watch();
}

// ---- the statements of an explicit transaction

void Reservation::begin_statement(const StatementTag& statement) {
  if (statement.number == statement_.number) return;
  if (statement_.number == 0) attempt_.is_repeatable = true;
  statement_ = statement;
  losses_ = 0;
  intents_.begin_statement(statement.key);
}

bool Reservation::may_be_retry(const graph::ReadSet& read) {
  if (!all_->may_remember()) return false;
  MutexLock lock(all_->mutex_);
  const ConflictMemory::Standing standing = all_->memory_.standing(attempt_, read);
  failures_ = std::max(failures_, standing.failures);
  return failures_ > 0 || standing.may_be_last_attempt;
}

bool Reservation::reserves_reads(const graph::ReadSet& read) {
  return claims_each_run_ || may_be_retry(read) || intents_.expects_write();
}

bool Reservation::note_run(graph::ReadSet& read, const graph::WriteSet& written, bool has_changes, bool is_repeatable) {
  has_changes_ = has_changes;
  attempt_.is_repeatable &= is_repeatable;
  if (!attempt_.is_repeatable) read.merge_increments();  // the commit could not make up for a concurrent increment
  const bool expects_write = intents_.predict(read.take_log(), written);
  graph::WriteSet intended;
  if (!claims_each_run_) intents_.add_current_to(&intended);
  claims_each_run_ |= may_be_retry(read) || has_changes || !intended.empty();
  // A report may begin with the same statement as a write does, so a mere expectation lasts for one statement only.
  const bool claims = claims_each_run_ || expects_write;
  has_unreserved_reads_ |= !claims;
  return claims;
}

// An application may use a second session inside a transaction. If a prediction makes that session wait, only the idle
// timeout ends the wait. Such statements are therefore muted, until a failure shows that they need predictions.
void Reservation::learn(const graph::WriteSet& written, bool is_complete) {
  intents_.learn(written, {.is_complete = is_complete || written.empty(), .was_contended = was_contended_});
  if ((lapsed_as_reader_ && is_complete) || (outlasted_blocker_ && written.empty())) intents_.set_muted(true);
}

}  // namespace graft::replication
