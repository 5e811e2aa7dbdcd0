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

void WorkTicket::set_database(graph::DatabaseNo database) {
  Work work = work_;
  work.database = database;
  if (issuer_ != nullptr) issuer_->amend(*this, work);
}

void WorkTicket::set_lost_data(bool has_lost_data) {
  Work work = work_;
  work.has_lost_data = has_lost_data;
  if (issuer_ != nullptr) issuer_->amend(*this, work);
}

bool RunningWork::admits(const Work& work) const {
  if (work.kind == WorkKind::kArrival) return true;
  if (stage_ == Stage::kClosed) return false;
  if (stage_ == Stage::kHoldsNewBoundWork && work.kind == WorkKind::kBound && work.is_new) return false;
  const bool has_bound_work = open_[static_cast<size_t>(WorkKind::kBound)] != 0;
  if (stage_ == Stage::kHoldsNewBoundWork && work.intents == Intents::kFirst && !has_bound_work) return false;
  if (work.is_arriving || work.kind == WorkKind::kCommit) return true;
  return awaited_ && !awaited_->contains(work.database);
}

void RunningWork::count(const Work& work, int change) {
  const auto add = static_cast<uint64_t>(change);  // wraps around for -1
  open_[static_cast<size_t>(work.kind)] += add;
  if (work.has_written) writers_ += add;
  if (work.intents != Intents::kNone) holders_of_intents_ += add;
  if (!work.holds_data()) return;
  auto& holders = holders_[work.database];
  holders += add;
  if (holders == 0) holders_.erase(work.database);
}

void RunningWork::amend(WorkTicket& ticket, const Work& work) {
  const MutexLock lock(mutex_);
  count(std::exchange(ticket.work_, work), -1);
  count(work, 1);
}

std::optional<WorkTicket> RunningWork::issue(Work work) {
  WorkTicket ticket;
  const MutexLock lock(mutex_);
  if (!admits(work)) return std::nullopt;
  count(work, 1);
  ticket.work_ = work;
  ticket.epoch_ = epoch_;
  ticket.issuer_ = shared_from_this();
  return ticket;
}

void RunningWork::take_back(const WorkTicket& ticket) {
  const Work& work = ticket.work_;
  const MutexLock lock(mutex_);
  count(work, -1);
  present_ -= is_awaited(work.kind) && ticket.epoch_ < epoch_ ? 1 : 0;
  if (work.kind != WorkKind::kArrival || !awaited_) return;
  const auto awaited = awaited_->find(work.database);
  if (awaited != awaited_->end() && --awaited->second == 0) awaited_->erase(awaited);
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

bool RunningWork::has_writers() const {
  const MutexLock lock(mutex_);
  return writers_ != 0;
}

HolderCounts RunningWork::holders() const {
  const MutexLock lock(mutex_);
  return {holders_.begin(), holders_.end()};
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
  awaited_.reset();
}

void RunningWork::expect_arrivals(HolderCounts holders) {
  const MutexLock lock(mutex_);
  if (!awaited_) awaited_ = std::move(holders);
}

void RunningWork::stop_awaiting_arrivals() {
  const MutexLock lock(mutex_);
  awaited_.emplace();
}

RunningWork::Arrivals RunningWork::arrivals() const {
  const MutexLock lock(mutex_);
  return {open_[static_cast<size_t>(WorkKind::kArrival)], awaited_ ? total_of(*awaited_) : UINT64_MAX};
}

}  // namespace graft::replication
