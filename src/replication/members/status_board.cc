#include "replication/members/status_board.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "env/transport.h"

namespace graft::replication {
namespace {

Error stopped_serving(const std::string& reason) {
  return Error{ErrorCode::kUnavailable, "this member has stopped serving: " + reason};
}

}  // namespace

Error not_leader_error(const std::vector<Member>& members, raft::MemberId leader) {
  for (const Member& member : members) {
    if (member.id != leader) continue;
    return Error{ErrorCode::kNotLeader, fmt::format("This member is not the leader: write to the leader, {}.",
                                                    env::Address{member.ip, member.bolt_port}.to_string())};
  }
  return Error{ErrorCode::kNotLeader, "This member is not the leader, and no leader is known now."};
}

Error no_room_error(const std::string& why) {
  return Error{ErrorCode::kUnavailable, "writes are refused for lack of disk space, reads continue: " + why};
}

// ---- queries

ReplicaStatus StatusBoard::status() const {
  MutexLock lock(mutex_);
  ReplicaStatus status;
  status.state = state_;
  status.reason = reason_;
  status.raft = raft_;
  status.members = cluster_.members;
  status.leader = leader_unreachable_ ? 0 : leader_;
  for (const Member& member : cluster_.members) {
    const bool filled = !member.promoting && (!member.learner || filled_.contains(member.id));
    if (!filled && member.id != self_) status.unfilled.push_back(member.id);
  }
  status.unreachable.assign(unreachable_.begin(), unreachable_.end());
  status.cluster_id = cluster_.record.id;
  status.epoch = cluster_.record.epoch;
  status.format = cluster_.format;
  status.format_held = cluster_.format_held;
  return status;
}

ClusterView StatusBoard::cluster() const {
  MutexLock lock(mutex_);
  return cluster_;
}

ClusterRecord StatusBoard::cluster_record() const {
  MutexLock lock(mutex_);
  return cluster_.record;
}

FormatVersion StatusBoard::format() const {
  MutexLock lock(mutex_);
  return cluster_.format;
}

bool StatusBoard::is_removed(raft::MemberId id) const {
  MutexLock lock(mutex_);
  return std::ranges::find(cluster_.removed, id) != cluster_.removed.end();
}

bool StatusBoard::halted() const {
  MutexLock lock(mutex_);
  return halted_;
}

bool StatusBoard::doubtful() const {
  MutexLock lock(mutex_);
  return differs_;
}

Status StatusBoard::check_serving() const {
  MutexLock lock(mutex_);
  if (state_ == ReplicaState::kServing) return {};
  if (state_ == ReplicaState::kFailed) return stopped_serving(reason_);
  return Error{ErrorCode::kUnavailable, reason_.empty() ? "the database is starting" : reason_};
}

Error StatusBoard::starting_error() const {
  const Status serving = check_serving();  // serving may have just begun
  return serving.ok() ? Error{ErrorCode::kUnavailable, "the database is starting"} : serving.error();
}

Status StatusBoard::check_room() const {
  MutexLock lock(mutex_);
  if (no_room_.empty()) return {};
  return no_room_error(no_room_);
}

// ---- the leader

raft::MemberId StatusBoard::leader() const {
  MutexLock lock(mutex_);
  return leader_;
}

bool StatusBoard::leader_known() const { return leader_ != 0 && !leader_unreachable_ && !cluster_.record.id.empty(); }

raft::MemberId StatusBoard::leader_hint() const {
  MutexLock lock(mutex_);
  return leader_known() ? leader_ : 0;
}

Error StatusBoard::not_leader_error() const {
  MutexLock lock(mutex_);
  return replication::not_leader_error(cluster_.members, leader_ == self_ ? 0 : leader_);
}

void StatusBoard::wait_for_leader(env::Duration timeout, std::function<void(Status)> done) {
  Status outcome;
  {
    MutexLock lock(mutex_);
    if (!leader_known() && !halted_) {
      waiters_.push_back(Waiter{clock_.monotonic() + timeout, std::move(done)});
      return;
    }
    if (halted_) outcome = stopped_serving(reason_);
  }
  done(std::move(outcome));
}

void StatusBoard::settle_waiters() {
  std::vector<Waiter> waiters;
  {
    MutexLock lock(mutex_);
    if (leader_known()) waiters.swap(waiters_);
  }
  for (const Waiter& waiter : waiters) waiter.done(Status());
}

void StatusBoard::expire_waiters() {
  std::vector<Waiter> late;
  std::string reason;
  {
    MutexLock lock(mutex_);
    if (waiters_.empty()) return;
    const env::Duration now = clock_.monotonic();
    std::erase_if(waiters_, [&](Waiter& waiter) {
      if (waiter.deadline > now) return false;
      late.push_back(std::move(waiter));
      return true;
    });
    reason = reason_.empty() ? "the cluster has no leader at the moment" : reason_;
  }
  for (const Waiter& waiter : late) waiter.done(Error{ErrorCode::kUnavailable, reason});
}

// ---- updates

void StatusBoard::set_state(ReplicaState state, std::string reason) {
  MutexLock lock(mutex_);
  state_ = state;
  reason_ = std::move(reason);
}

void StatusBoard::set_waiting(ReplicaState state, const std::string& reason) {
  {
    MutexLock lock(mutex_);
    state_ = state;
    if (std::exchange(reason_, reason) == reason) return;
  }
  env::trace(env::TraceLevel::kWarning, "replica", "node {}: {}", self_, reason);
}

bool StatusBoard::halt(ReplicaState state, const std::string& reason) {
  GRAFT_CHECK(state == ReplicaState::kFailed || state == ReplicaState::kRemoved || state == ReplicaState::kHealing);
  std::vector<Waiter> waiters;
  {
    MutexLock lock(mutex_);
    if (halted_) return false;
    halted_ = true;
    state_ = state;
    reason_ = reason;
    leader_ = 0;
    waiters.swap(waiters_);
  }
  env::trace(env::TraceLevel::kError, "replica", "node {} stops serving: {}", self_, reason);
  for (const Waiter& waiter : waiters) waiter.done(stopped_serving(reason));
  return true;
}

void StatusBoard::set_cluster(ClusterView cluster, const std::string& remark) {
  {
    MutexLock lock(mutex_);
    if (cluster.format > cluster_.format)
      env::trace(env::TraceLevel::kInfo, "replica", "the cluster writes format {}", cluster.format);
    if (cluster.format_held != cluster_.format_held)
      env::trace(env::TraceLevel::kInfo, "replica", "format {} is {}", cluster.format,
                 cluster.format_held ? "held" : "no longer held");
    const bool removed = std::ranges::find(cluster.removed, self_) != cluster.removed.end();
    cluster_ = std::move(cluster);
    if (!removed && !cluster_.record.id.empty() && !halted_) {
      state_ = ReplicaState::kServing;
      if (!in_doubt_) reason_ = remark;
    }
  }
  settle_waiters();
}

void StatusBoard::begin_doubt(const std::string& reason, bool differs) {
  MutexLock lock(mutex_);
  in_doubt_ = true;
  differs_ = differs_ || differs;
  if (!halted_) reason_ = reason;
}

void StatusBoard::end_doubt() {
  MutexLock lock(mutex_);
  in_doubt_ = differs_ = false;
  if (!halted_) reason_.clear();
}

void StatusBoard::set_no_room(std::string why) {
  MutexLock lock(mutex_);
  no_room_ = std::move(why);
}

void StatusBoard::set_raft(const raft::RaftStatus& status) {
  MutexLock lock(mutex_);
  raft_ = status;
}

void StatusBoard::set_leader(raft::MemberId leader) {
  {
    MutexLock lock(mutex_);
    leader_ = leader;
    leader_unreachable_ = false;
  }
  settle_waiters();
}

void StatusBoard::heard_from(raft::MemberId id) {
  {
    MutexLock lock(mutex_);
    if (!leader_unreachable_ || leader_ != id) return;
    leader_unreachable_ = false;
  }
  settle_waiters();
}

void StatusBoard::set_reachable(raft::MemberId id) {
  MutexLock lock(mutex_);
  unreachable_.erase(id);
}

void StatusBoard::set_unreachable(raft::MemberId id) {
  MutexLock lock(mutex_);
  if (leader_ == id) leader_unreachable_ = true;
  unreachable_.insert(id);
}

void StatusBoard::set_filled(raft::MemberId id) {
  MutexLock lock(mutex_);
  filled_.insert(id);
}

}  // namespace graft::replication
