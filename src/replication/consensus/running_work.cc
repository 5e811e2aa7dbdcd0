#include "replication/consensus/running_work.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace graft::replication {

WorkTicket& WorkTicket::operator=(WorkTicket other) noexcept {
  std::swap(issuer_, other.issuer_);
  std::swap(work_, other.work_);
  std::swap(epoch_, other.epoch_);
  return *this;
}

WorkTicket::~WorkTicket() {
  if (issuer_ != nullptr) issuer_->take_back(*this);
}

bool WorkTicket::is_overdue() const {
  if (issuer_ == nullptr || !RunningWork::is_awaited(work_.kind)) return false;
  const MutexLock lock(issuer_->mutex_);
  return issuer_->overdue_;
}

bool RunningWork::admits(const Work& work) const {
  if (work.kind == WorkKind::kArrival) return true;
  if (stage_ == Stage::kClosed) return false;
  if (stage_ == Stage::kHoldsNewBoundWork && work.kind == WorkKind::kBound && work.is_new) return false;
  const bool has_bound_work = open_[static_cast<size_t>(WorkKind::kBound)] != 0;
  if (stage_ == Stage::kHoldsNewBoundWork && work.intents == Intents::kFirst && !has_bound_work) return false;
  return arrived_ >= expected_arrivals_ || work.is_arriving || work.kind == WorkKind::kCommit;
}

std::optional<WorkTicket> RunningWork::issue(Work work) {
  WorkTicket ticket;
  const MutexLock lock(mutex_);
  if (!admits(work)) return std::nullopt;
  ++open_[static_cast<size_t>(work.kind)];
  holders_ += work.holds_data ? 1 : 0;
  holders_of_intents_ += work.intents != Intents::kNone ? 1 : 0;
  ticket.work_ = work;
  ticket.epoch_ = epoch_;
  ticket.issuer_ = shared_from_this();
  return ticket;
}

void RunningWork::take_back(const WorkTicket& ticket) {
  const Work& work = ticket.work_;
  const MutexLock lock(mutex_);
  --open_[static_cast<size_t>(work.kind)];
  holders_ -= work.holds_data ? 1 : 0;
  holders_of_intents_ -= work.intents != Intents::kNone ? 1 : 0;
  present_ -= is_awaited(work.kind) && ticket.epoch_ < epoch_ ? 1 : 0;
  arrived_ += work.kind == WorkKind::kArrival ? 1 : 0;
}

void RunningWork::mark_present_work() {
  const MutexLock lock(mutex_);
  stage_ = Stage::kOpen;
  ++epoch_;
  present_ = open_[static_cast<size_t>(WorkKind::kRepeatable)] + open_[static_cast<size_t>(WorkKind::kBound)];
}

bool RunningWork::has_present_work() const {
  const MutexLock lock(mutex_);
  return present_ != 0;
}

void RunningWork::hold_new_bound_work() {
  const MutexLock lock(mutex_);
  stage_ = Stage::kHoldsNewBoundWork;
}

bool RunningWork::has_bound_work() const {
  const MutexLock lock(mutex_);
  return open_[static_cast<size_t>(WorkKind::kBound)] != 0;
}

bool RunningWork::has_intents() const {
  const MutexLock lock(mutex_);
  return holders_of_intents_ != 0;
}

bool RunningWork::close(bool force) {
  const MutexLock lock(mutex_);
  if (!force && open_[static_cast<size_t>(WorkKind::kBound)] != 0) return false;
  stage_ = Stage::kClosed;
  return true;
}

bool RunningWork::has_commits() const {
  const MutexLock lock(mutex_);
  GRAFT_CHECK(stage_ == Stage::kClosed);
  return open_[static_cast<size_t>(WorkKind::kCommit)] != 0;
}

uint64_t RunningWork::holders() const {
  const MutexLock lock(mutex_);
  return holders_;
}

void RunningWork::set_overdue() {
  const MutexLock lock(mutex_);
  overdue_ = true;
}

void RunningWork::open() {
  const MutexLock lock(mutex_);
  stage_ = Stage::kOpen;
  overdue_ = false;
}

void RunningWork::await_arrivals() {
  const MutexLock lock(mutex_);
  arrived_ = 0;
  expected_arrivals_ = UINT64_MAX;
}

RunningWork::Arrivals RunningWork::arrivals() const {
  const MutexLock lock(mutex_);
  const uint64_t awaited =
      expected_arrivals_ == UINT64_MAX ? UINT64_MAX : expected_arrivals_ - std::min(arrived_, expected_arrivals_);
  return {open_[static_cast<size_t>(WorkKind::kArrival)], awaited};
}

void RunningWork::limit_arrivals(uint64_t most) {
  const MutexLock lock(mutex_);
  expected_arrivals_ = std::min(expected_arrivals_, most);
}

}  // namespace graft::replication
