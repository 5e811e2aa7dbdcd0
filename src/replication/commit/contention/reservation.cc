#include "replication/commit/contention/reservation.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/contention/rules.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

// The statistics blame a wait on the statement that reserved the data, if that is among so many first statements.
constexpr size_t kBlamedStatements = 8;

bool is_costly(const Reservation::Data& data) {
  return data != nullptr && data->read.size() + data->written.size() >= kTermsOfCostlyRun;
}

}  // namespace

Reservation::Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership,
                         graph::DatabaseNo database, Requester requester)
    : Entry(database),
      all_(std::move(all)),
      leadership_(std::move(leadership)),
      requester_(std::move(requester)),
      intents_(all_->predictor_, database),
      attempt_(all_->failures_, ++all_->last_age_),
      statement_(requester_.tag) {}

// ---- requests

bool Reservation::request(Data needed, Data guessed) {
  if (all_->timeout_ == env::Duration(0)) return true;
  // A single statement holds data while it waits only at its commit. Its client does not expect it to fail.
  const int priority = is_committing_ && statement_.number <= 1 ? 0 : retry() != Attempt::Match::kNone ? 1 : 2;
  const Data previous = std::exchange(needed_, needed);  // freed after the lock is released
  has_request_ = true;
  set_idle(false);
  const Reservations::WakingLock lock(*all_);
  has_entered_ = true;
  shared_.requesting = statement_;
  shared_.waits_since = all_->clock_.monotonic();
  all_->table_.request(*this, {std::move(needed), std::move(guessed), {priority, attempt_.age()}, intents_.patience()});
  if (state() == ReservationTable::State::kWaiting) all_->waits_total_.Increment();
  return state() != ReservationTable::State::kWaiting;
}

void Reservation::reserve_database() {
  request(std::make_shared<const Footprint>(Footprint{.width = Footprint::Width::kDatabase}));
}

void Reservation::queue(graph::WriteSet written) {
  request(std::make_shared<const Footprint>(Footprint{.written = std::move(written)}));
}

// The next run may read other data than the last one did.
bool Reservation::lose(bool may_widen) {
  was_stale_ = true;
  const int excess = ++losses_ - (is_costly(needed_) ? 1 : kExactRerunsOfSmallWrite);
  if (needed_ == nullptr || !may_widen) return false;
  if (excess <= 0) return !has_entered_ && !request(needed_);  // the lane releases the reservation of a failed commit
  trace_rule(ContentionRule::kWidening);
  auto wide = std::make_shared<Footprint>(*needed_);
  wide->width = excess == 1 ? Footprint::Width::kOutline : Footprint::Width::kDatabase;
  request(std::move(wide));
  return true;
}

void Reservation::keep() {
  if (!std::exchange(has_request_, false)) return;
  const Data needed = std::exchange(needed_, nullptr);
  const MutexLock lock(all_->mutex_);
  if (state() != ReservationTable::State::kGranted) return;  // released meanwhile
  if (shared_.first_requests.size() < kBlamedStatements && !is_costly(needed) && !is_costly(last_request().guessed))
    shared_.first_requests.emplace_back(statement_.shape, last_request());
  all_->table_.keep(*this);
  set_evicted(false);
}

void Reservation::release() {
  if (!has_entered_) return;
  const Reservations::WakingLock lock(*all_);
  all_->table_.leave(*this);
  has_entered_ = false;
}

// ---- waiting

void Reservation::wait(std::function<void(Status)> done) {
  Status status;
  {
    const Reservations::WakingLock lock(*all_);
    GRAFT_CHECK(shared_.done == nullptr);
    if (!leadership_->alive) {
      status = leadership_lost_in_transaction();
    } else if (state() == ReservationTable::State::kWaiting) {
      if (all_->table_.waiters().size() <= Reservations::kMaxWaiting) return shared_.done.swap(done);
      status = Error{ErrorCode::kOverloaded,
                     fmt::format("{} writes are waiting already; try again later", Reservations::kMaxWaiting)};
    }
    if (!status.ok()) all_->table_.leave(*this);
  }
  done(std::move(status));
}

void Reservation::set_idle(bool idle) {
  const env::Duration since =
      idle_since_.exchange(idle ? all_->clock_.monotonic() : kNotIdle, std::memory_order_relaxed);
  if (since != kNotIdle && last_eviction_ == ReservationTable::Eviction::kLapse && lapsed_pause_.load() == kNotIdle)
    lapsed_pause_ = all_->clock_.monotonic() - since;
}

void Reservation::on_eviction(ReservationTable::Eviction cause) {
  lapsed_pause_ = kNotIdle;
  last_eviction_ = cause;
  if (leadership_->alive) set_evicted(true);  // at the end of a leadership, the data moves to the next leader
}

void Reservation::set_evicted(bool is_evicted) {
  if (std::exchange(shared_.is_evicted, is_evicted) != is_evicted && requester_.on_holding_changed != nullptr)
    requester_.on_holding_changed(is_evicted);
}

Error Reservation::explain(const Error& conflict) const {
  GRAFT_CHECK(conflict.code == ErrorCode::kConflict);
  Error error = conflict;
  error.message = "The transaction was rolled back and may be run again. Cause: " + conflict.message;
  if (!error.message.ends_with('.')) error.message += '.';
  if (last_eviction_ == ReservationTable::Eviction::kDeadlock) {
    error.message +=
        " The transaction had lost its data in a deadlock. Transactions that take their data in one order do not "
        "deadlock.";
  } else if (last_eviction_ == ReservationTable::Eviction::kLapse) {
    using std::chrono::milliseconds;
    const env::Duration pause = lapsed_pause_.load() == kNotIdle ? all_->timeout_ : lapsed_pause_.load();
    error.message += fmt::format(
        " The transaction had lost its data to a waiting writer, because it paused for {} ms, and "
        "reservation_timeout_ms is {}. Shorten such pauses, or raise that setting.",
        std::chrono::ceil<milliseconds>(pause).count(), std::chrono::ceil<milliseconds>(all_->timeout_).count());
  }
  return error;
}

bool Reservation::has_lapsed() const {
  const env::Duration since = idle_since_.load(std::memory_order_relaxed);
  return !leadership_->alive || (since != kNotIdle && state() != ReservationTable::State::kWaiting &&
                                 all_->clock_.monotonic() - since >= all_->timeout_);
}

void Reservation::on_blocked() {
  auto& other = static_cast<Reservation&>(*blocker());
  was_contended_ = other.was_contended_ = true;
  const auto first = std::ranges::find_if(other.shared_.first_requests, [&](const auto& kept) {
    return ReservationTable::obstacle_between(kept.second.needed.get(), kept.second.guessed.get(), last_request()) !=
           ReservationTable::Obstacle::kNone;
  });
  shared_.blocking_user = other.requester_.user;
  shared_.blocking_shape = first != other.shared_.first_requests.end() ? first->first : other.shared_.requesting.shape;
}

void Reservation::on_loss() {
  has_lost_ = true;
  shared_.outlasts_since.reset();
}

void Reservation::on_unblocked(Entry& blocker, env::Duration waited) {
  std::optional<env::Duration>& outlasts_since = static_cast<Reservation&>(blocker).shared_.outlasts_since;
  if (state() == ReservationTable::State::kAbsent && !outlasts_since)
    outlasts_since = all_->clock_.monotonic() - waited;
  longest_wait_ = std::max(longest_wait_.load(), waited);
  if (const std::shared_ptr<WaitReport>& report = shared_.requesting.waits)
    report->add(shared_.blocking_user, shared_.blocking_shape ? *shared_.blocking_shape : std::string_view(), waited);
}

void Reservation::on_wait_ended() {
  const env::Duration took = all_->clock_.monotonic() - shared_.waits_since;
  shared_.waited += took;
  all_->wait_seconds_total_.Increment(std::chrono::duration<double>(took).count());
  if (shared_.done == nullptr) return;
  Status status;
  if (!leadership_->alive) status = leadership_lost_in_transaction();
  else if (state() == ReservationTable::State::kAbsent) status = ended_while_waiting();
  all_->woken_.emplace_back(std::exchange(shared_.done, nullptr), std::move(status));
}

// ---- the statements of an explicit transaction

void Reservation::begin_statement(const StatementTag& statement, bool has_written) {
  if (statement.number == statement_.number) return;
  statement_ = statement;
  losses_ = 0;
  intents_.begin_statement(statement.key);
  if (has_written) return;
  const bool seemed_a_retry = retry() != Attempt::Match::kNone;
  attempt_.begin_statement(statement.key);
  if (!seemed_a_retry || retry() != Attempt::Match::kNone) return;
  const Footprint intents = intents_.all();
  const Reservations::WakingLock lock(*all_);
  all_->table_.keep_only(*this, intents);
}

Reservation::Data Reservation::guess(const std::vector<graph::LoggedRead>& log, const graph::ReadSet& read,
                                     const graph::WriteSet& written) {
  attempt_.note_first_read(log.empty() ? 0 : log.front().term);
  std::shared_ptr<Footprint> guessed = intents_.predict(log, written);
  if (retry() != Attempt::Match::kStatements || !written.empty()) return guessed;
  if (guessed == nullptr) guessed = std::make_shared<Footprint>();
  guessed->read.add(read);
  return guessed;
}

void Reservation::begin_commit() {
  if (!std::exchange(is_committing_, true)) losses_ = 0;
}

void Reservation::learn(const graph::WriteSet& written, Ending ending) {
  // A transaction that was cut short might have written more, and one that met a change has not waited in vain.
  intents_.learn(written, {.was_contended = was_contended_ || was_stale_,
                           .shows_harm = !was_stale_ && (ending == Ending::kCommit || written.empty()),
                           .longest_wait = longest_wait_});
  if (ending == Ending::kConflict) remember_failure();
}

}  // namespace graft::replication
