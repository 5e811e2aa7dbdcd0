#include "replication/consensus/running_work.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace graft::replication {
namespace {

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
  issuer_->open_.at(number_).length = WorkLength::kLong;
}

void WorkTicket::note_duration(env::Duration took) {
  if (issuer_ == nullptr) return;
  const MutexLock lock(issuer_->mutex_);
  const Work& work = issuer_->open_.at(number_);
  GRAFT_CHECK(work.kind != 0);
  auto& durations = issuer_->durations_;
  if (work.length == WorkLength::kReadOnly) {
    // A report may begin like a writer. Many writers find that they have nothing to write, but those end soon.
    if (took > RunningWork::kGraceForReaders + 2 * issuer_->expected_duration(work)) durations.erase(work.kind);
    return;
  }
  if (durations.size() >= kMaxKindsOfWork) durations.clear();
  took = std::max(took, 2 * kShortestWork);
  env::Duration& average = durations.try_emplace(work.kind, took).first->second;
  average += (took - average) / 8;
}

std::optional<WorkTicket> RunningWork::issue(Work work) {
  WorkTicket ticket;
  const MutexLock lock(mutex_);
  // With this factor, all kinds of work end within about three times the duration of the longest kind.
  if (pauses() && expected_duration(work) * 3 / 2 >= longest_up_to(newest_)) return std::nullopt;
  ticket.number_ = open_.emplace_hint(open_.end(), ++newest_, work)->first;
  ticket.issuer_ = shared_from_this();
  return ticket;
}

env::Duration RunningWork::expected_duration(const Work& work) const {
  if (const auto measured = durations_.find(work.kind); measured != durations_.end()) return measured->second;
  if (work.length == WorkLength::kReadOnly) return env::Duration(0);
  return work.length == WorkLength::kShort ? kShortestWork : kLongestWork;
}

env::Duration RunningWork::longest_up_to(uint64_t last_ticket) const {
  env::Duration longest(0);
  for (auto each = open_.begin(); each != open_.end() && each->first <= last_ticket; ++each)
    longest = std::max(longest, expected_duration(each->second));
  return longest;
}

bool RunningWork::pauses() const { return last_awaited_ && longest_up_to(*last_awaited_) == env::Duration(0); }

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

bool RunningWork::has_writers() const {
  const MutexLock lock(mutex_);
  return longest_up_to(newest_) > env::Duration(0);
}

bool RunningWork::is_idle() const {
  const MutexLock lock(mutex_);
  return open_.empty();
}

}  // namespace graft::replication
