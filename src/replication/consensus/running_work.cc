#include "replication/consensus/running_work.h"

#include <utility>

namespace graft::replication {

WorkTicket& WorkTicket::operator=(WorkTicket other) noexcept {
  std::swap(issuer_, other.issuer_);
  std::swap(number_, other.number_);
  return *this;
}

WorkTicket::~WorkTicket() {
  if (issuer_ == nullptr) return;
  const MutexLock lock(issuer_->mutex_);
  if (issuer_->short_.erase(number_) == 0) issuer_->long_.erase(number_);
}

bool WorkTicket::is_overdue() const {
  if (issuer_ == nullptr) return false;
  const MutexLock lock(issuer_->mutex_);
  return issuer_->overdue_;
}

std::optional<WorkTicket> RunningWork::issue(WorkLength length) {
  WorkTicket ticket;
  const MutexLock lock(mutex_);
  if (pauses_long_work() && (length == WorkLength::kLong || long_.empty())) return std::nullopt;
  std::set<uint64_t>& open = length == WorkLength::kLong ? long_ : short_;
  ticket.number_ = *open.insert(open.end(), ++newest_);
  ticket.issuer_ = shared_from_this();
  return ticket;
}

bool RunningWork::pauses_long_work() const {
  return last_awaited_ && (short_.empty() || *short_.begin() > *last_awaited_) &&
         (long_.empty() || *long_.begin() > *last_awaited_);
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
  return pauses_long_work();
}

bool RunningWork::is_idle() const {
  const MutexLock lock(mutex_);
  return short_.empty() && long_.empty();
}

}  // namespace graft::replication
