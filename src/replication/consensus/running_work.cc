#include "replication/consensus/running_work.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace graft::replication {
namespace {

// Before the pause nobody is held up, so a new transaction gets this long to show whether it writes.
constexpr env::Duration kTimeToFirstWrite = std::chrono::seconds(2);
constexpr size_t kMaxKindsOfWork = 4096;
// These two only rank work below and above every measured transaction.
constexpr env::Duration kShortestWork = std::chrono::microseconds(1), kLongestWork = std::chrono::hours(24);

}  // namespace

WorkTicket& WorkTicket::operator=(WorkTicket other) noexcept {
  std::swap(issuer_, other.issuer_);
  std::swap(number_, other.number_);
  return *this;
}

WorkTicket::~WorkTicket() {
  if (issuer_ == nullptr) return;
  const MutexLock lock(issuer_->mutex_);
  issuer_->open_.erase(number_);
}

bool WorkTicket::is_overdue() const {
  if (issuer_ == nullptr) return false;
  const MutexLock lock(issuer_->mutex_);
  return issuer_->overdue_ && issuer_->expected_duration(issuer_->open_.at(number_)) > env::Duration(0);
}

void WorkTicket::note_write() {
  if (issuer_ == nullptr) return;
  const MutexLock lock(issuer_->mutex_);
  if (Work& work = issuer_->open_.at(number_); work.kind != 0) work.length = WorkLength::kLong;
}

void WorkTicket::note_duration(env::Duration took) {
  if (issuer_ == nullptr) return;
  const MutexLock lock(issuer_->mutex_);
  const Work& work = issuer_->open_.at(number_);
  auto& durations = issuer_->durations_;
  if (work.length == WorkLength::kReadOnly) return;
  GRAFT_CHECK(work.kind != 0);
  if (durations.size() >= kMaxKindsOfWork) durations.clear();
  took = std::max(took, 2 * kShortestWork);
  env::Duration& average = durations.try_emplace(work.kind, took).first->second;
  average += (took - average) / 8;
}

std::optional<WorkTicket> RunningWork::issue(Work work) {
  WorkTicket ticket;
  const MutexLock lock(mutex_);
  // With this factor, all kinds of work end within about three times the duration of the longest kind.
  if (pauses() && expected_duration(work) * 3 / 2 >= longest_up_to(newest_)) {
    // A stalled writer of the same kind may be waiting for this very read. As a last resort, the read starts without a
    // kind, so that the handover does not wait for its transaction even if a write follows.
    const auto is_stalled = [&work, due = now_ - kGraceForReaders - 2 * expected_duration(work)](const auto& ticket) {
      return ticket.second.kind == work.kind && ticket.second.length == WorkLength::kLong && ticket.second.begun < due;
    };
    if (!overdue_ || work.length != WorkLength::kReadOnly || std::ranges::none_of(open_, is_stalled))
      return std::nullopt;
    work.kind = 0;
  }
  ticket.number_ = open_.emplace_hint(open_.end(), ++newest_, work)->first;
  ticket.issuer_ = shared_from_this();
  return ticket;
}

env::Duration RunningWork::expected_duration(const Work& work) const {
  if (const auto measured = durations_.find(work.kind); measured != durations_.end()) {
    // A report may begin like a writer, but a writer would have ended by now.
    const bool is_report =
        work.length == WorkLength::kReadOnly && now_ - work.begun > kGraceForReaders + 4 * measured->second;
    return is_report ? env::Duration(0) : measured->second;
  }
  if (work.length == WorkLength::kReadOnly) return env::Duration(0);
  return work.length == WorkLength::kShort ? kShortestWork : kLongestWork;
}

env::Duration RunningWork::longest_up_to(uint64_t last_ticket) const {
  env::Duration longest(0);
  for (auto each = open_.begin(); each != open_.end() && each->first <= last_ticket; ++each)
    longest = std::max(longest, expected_duration(each->second));
  return longest;
}

bool RunningWork::pauses() const {
  if (!last_awaited_) return false;
  return std::all_of(open_.begin(), open_.upper_bound(*last_awaited_),
                     [now = now_](const auto& ticket) { return now - ticket.second.begun >= kTimeToFirstWrite; }) &&
         longest_up_to(*last_awaited_) == env::Duration(0);
}

void RunningWork::set_time(env::Duration now) {
  const MutexLock lock(mutex_);
  now_ = now;
}

void RunningWork::pause_after_present_work() {
  const MutexLock lock(mutex_);
  last_awaited_ = newest_;
}

void RunningWork::pause_now() {
  const MutexLock lock(mutex_);
  last_awaited_ = 0;
}

void RunningWork::resume() {
  const MutexLock lock(mutex_);
  last_awaited_.reset();
  overdue_ = false;
}

void RunningWork::set_overdue() {
  const MutexLock lock(mutex_);
  overdue_ = true;
}

bool RunningWork::is_paused() const {
  const MutexLock lock(mutex_);
  return pauses();
}

env::Duration RunningWork::longest_writer() const {
  const MutexLock lock(mutex_);
  return longest_up_to(newest_);
}

bool RunningWork::is_idle() const {
  const MutexLock lock(mutex_);
  return open_.empty();
}

}  // namespace graft::replication
