#include "replication/members/status_board.h"

#include <algorithm>
#include <utility>

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include "env/trace.h"
#include "env/transport.h"

namespace graft::replication {
namespace {

// Clients of a member that needs longer to start are told so, or read what it has.
constexpr env::Duration kLongestStart = std::chrono::seconds(10);
// Longer than any routing table lives (server/cluster/route_lifetime.h).
constexpr env::Duration kStaleRoutesTime = std::chrono::seconds(3);

Error stopped_serving(const std::string& reason) {
  return Error{ErrorCode::kUnavailable, "this member has stopped serving: " + reason};
}

std::string describe_old_format(const ClusterView& cluster) {
  if (cluster.format_held) return held_old_format(cluster.format).message;
  return fmt::format(
      "the data has format {}, and is served once a majority of the members runs this version: stop all members, "
      "install this version on each, and start them again (docs/operate/upgrade.md#from-an-older-release)",
      cluster.format);
}

}  // namespace

const Absence* ReplicaStatus::absence(raft::MemberId id) const {
  const auto found = std::ranges::find(away, id, &Absence::id);
  return found == away.end() ? nullptr : &*found;
}

bool ReplicaStatus::hears_majority() const {
  const auto votes = [this](const Member& member) {
    return member.has_vote() && absence(member.id) == nullptr && (member.id != self || state == ReplicaState::kServing);
  };
  return 2 * std::ranges::count_if(members, votes) > std::ranges::count_if(members, &Member::has_vote);
}

bool ReplicaStatus::takes_entries(raft::MemberId id) const {
  const MemberSpeed *member = speed(id), *judge = speed(leader);
  return member != nullptr && absence(id) == nullptr && member->profile.spare_bytes != 0 &&
         (judge == nullptr || std::ranges::count(judge->profile.stuck, id) == 0);
}

bool ReplicaStatus::has_writing_majority() const {
  const auto writes = [this](const Member& member) { return member.has_vote() && takes_entries(member.id); };
  return 2 * std::ranges::count_if(members, writes) > std::ranges::count_if(members, &Member::has_vote);
}

bool ReplicaStatus::is_needed_for_majority() const {
  const auto voters = std::ranges::count_if(members, &Member::has_vote);
  const Member* own = find_member(members, self);
  if (voters < 3 || state != ReplicaState::kServing || own == nullptr || !own->has_vote()) return false;
  const auto stays_ready = [this](const Member& member) {
    return member.has_vote() && member.id != self && takes_entries(member.id) &&
           !std::ranges::binary_search(not_ready, member.id);
  };
  return hears_majority() && 2 * std::ranges::count_if(members, stays_ready) <= voters;
}

std::string advertised_address(const Member& member, const AdvertisedAddresses& advertised) {
  const auto found = advertised.find(member.id);
  return found != advertised.end() ? found->second : env::Address{member.ip, member.bolt_port}.to_string();
}

Error not_leader_error(const std::vector<Member>& members, const AdvertisedAddresses& advertised,
                       raft::MemberId leader) {
  for (const Member& member : members) {
    if (member.id != leader) continue;
    return Error{ErrorCode::kNotLeader, fmt::format("This member is not the leader: write to the leader, {}.",
                                                    advertised_address(member, advertised))};
  }
  return Error{ErrorCode::kNotLeader, "This member is not the leader, and no leader is known now."};
}

Error no_room_error(const std::string& why) {
  return Error{ErrorCode::kUnavailable, "writes are refused for lack of disk space, reads continue: " + why};
}

// ---- queries

ReplicaStatus StatusBoard::status() const {
  MutexLock lock(mutex_);
  const env::Duration now = clock_.monotonic();
  ReplicaStatus status;
  status.self = self_;
  status.state = state_;
  status.reason = reason_;
  if (const Status fence = check_not_fenced(); !fence.ok()) {
    status.fenced = true;
    status.reason += (reason_.empty() ? "" : "; ") + fence.error().message;
  }
  status.raft = raft_;
  status.members = cluster_.members;
  status.leader = present_leader(now);
  if (status.leader == 0) {
    status.reported_leader = reported_leader(now);
    status.leaderless_for = now - had_leader_at_;
  }
  describe_others(now, &status);
  status.speeds = compare_speeds(now);
  status.failover_allowance = latency().failover();
  status.ready = is_ready();
  status.starting = is_starting(now);
  status.advertised = advertised_;
  status.cluster_id = cluster_.record.id;
  status.epoch = cluster_.record.epoch;
  status.format = cluster_.format;
  status.format_held = cluster_.format_held;
  return status;
}

void StatusBoard::describe_others(env::Duration now, ReplicaStatus* status) const {
  for (const Member& member : cluster_.members) {
    if (member.id == self_) {
      if (state_ != ReplicaState::kServing || leaving_ != 0) status->not_serving.push_back(self_);
      continue;
    }
    const Peer& other = peer(member.id);
    const bool filled = !member.promoting && (!member.learner || other.filled);
    const bool stopped = !other.report.serves && other.presence.is_heard(Direction::kOutgoing, now);
    const bool left_behind = other.report.cut_off && status->leader != 0 && member.id != status->leader;
    if (!filled || stopped || left_behind) status->not_serving.push_back(member.id);
    if (other.presence.is_away(now)) {
      status->away.push_back({member.id, other.presence.is_one_way(now), other.presence.reason(now)});
    } else if (stopped || !other.report.ready) {
      status->not_ready.push_back(member.id);
    }
  }
}

// A member of a larger cluster serves what it has as soon as it knows its users: a leader may never come.
bool StatusBoard::is_starting(env::Duration now) const {
  if (!opened_at_ || now - *opened_at_ > kLongestStart) return false;
  const bool sole_voter = std::ranges::none_of(
      cluster_.members, [this](const Member& member) { return member.id != self_ && member.has_vote(); });
  return state_ == ReplicaState::kStarting || (state_ == ReplicaState::kServing && sole_voter && !caught_up_);
}

const StatusBoard::Peer& StatusBoard::peer(raft::MemberId id) const {
  static const Peer kNeverHeard;
  const auto found = peers_.find(id);
  return found == peers_.end() ? kNeverHeard : found->second;
}

Presence StatusBoard::presence(raft::MemberId id) const {
  MutexLock lock(mutex_);
  if (id != self_) return peer(id).presence;
  Presence own;
  for (Direction direction : {Direction::kIncoming, Direction::kOutgoing}) own.on_heard(direction, clock_.monotonic());
  return own;
}

// A report's time on its way only makes the result earlier.
std::optional<env::Duration> StatusBoard::cluster_time() const {
  const env::Duration now = clock_.monotonic();
  absl::InlinedVector<env::Duration, 8> times;
  size_t voters = 0;
  MutexLock lock(mutex_);
  for (const Member& member : cluster_.members) {
    if (member.learner) continue;
    ++voters;
    const Peer& other = peer(member.id);
    if (member.id == self_) times.push_back(clock_.wall());
    else if (other.report.wall && other.presence.is_heard(Direction::kOutgoing, now))
      times.push_back(*other.report.wall + (now - other.reported_at));
  }
  if (times.size() <= voters / 2) return std::nullopt;
  std::ranges::sort(times, std::greater());
  return times[voters / 2];
}

bool StatusBoard::misses_member() const {
  MutexLock lock(mutex_);
  const env::Duration now = clock_.monotonic();
  for (const Member& member : cluster_.members) {
    if (member.id != self_ && peer(member.id).presence.is_away(now)) return true;
  }
  return false;
}

bool StatusBoard::routes_may_be_stale() const {
  if (misses_member()) return true;
  MutexLock lock(mutex_);
  return leaving_ != 0 || leader_ == 0 || clock_.monotonic() < stale_routes_until_;
}

bool StatusBoard::is_leaving() const {
  MutexLock lock(mutex_);
  return leaving_ != 0;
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

bool StatusBoard::in_doubt() const {
  MutexLock lock(mutex_);
  return in_doubt_;
}

bool StatusBoard::doubtful() const {
  MutexLock lock(mutex_);
  return differs_ || problems_->has(ProblemKind::kLostWrites);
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

// ---- the leader

raft::MemberId StatusBoard::leader() const {
  MutexLock lock(mutex_);
  return leader_;
}

raft::MemberId StatusBoard::present_leader(env::Duration now) const {
  return leader_ == self_ || !peer(leader_).presence.is_away(now) ? leader_ : 0;
}

// The leader of the newest term that any member has contact with, or one whose messages still arrive here.
raft::MemberId StatusBoard::reported_leader(env::Duration now) const {
  if (now - had_leader_at_ < kElectionTime + latency().retransmission()) return 0;
  MemberReport newest;
  if (peer(leader_).presence.is_heard(Direction::kIncoming, now)) newest = {raft_.term, leader_};
  for (const auto& [id, other] : peers_) {
    const bool names_one = other.report.leader != 0 && other.report.leader != self_;
    if (names_one && other.report.term > newest.term && other.presence.is_heard(Direction::kOutgoing, now))
      newest = other.report;
  }
  return newest.leader;
}

raft::MemberId StatusBoard::reachable_leader() const {
  if (!cluster_.takes_clients()) return 0;
  if (leader_ == self_) return self_;
  const env::Duration now = clock_.monotonic();
  if (const raft::MemberId present = present_leader(now); present != 0 || halted_) return present;
  const raft::MemberId reported = reported_leader(now);
  return peer(reported).presence.is_heard(Direction::kOutgoing, now) ? reported : 0;
}

raft::MemberId StatusBoard::leader_hint() const {
  MutexLock lock(mutex_);
  return reachable_leader();
}

Error StatusBoard::not_leader_error() const {
  MutexLock lock(mutex_);
  return replication::not_leader_error(cluster_.members, advertised_, leader_ == self_ ? 0 : leader_);
}

void StatusBoard::wait_for_leader(env::Duration timeout, std::function<void(Status)> done) {
  Status outcome;
  {
    MutexLock lock(mutex_);
    if (reachable_leader() == 0 && !halted_) {
      waiters_.push_back(Waiter{clock_.monotonic() + timeout + latency().failover(), std::move(done)});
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
    if (!waiters_.empty() && reachable_leader() != 0) waiters.swap(waiters_);
  }
  for (const Waiter& waiter : waiters) waiter.done(Status());
}

void StatusBoard::expire_waiters() {
  settle_waiters();  // a reported leader counts by the passing of time alone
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
  // Only a leader has these problems, and the ticks that would clear them end here.
  for (const ProblemKind kind : {ProblemKind::kNoSpace, ProblemKind::kWritesStalled, ProblemKind::kHandoverBlocked,
                                 ProblemKind::kStoredStatement, ProblemKind::kWritesBlocked})
    problems_->clear(kind);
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
      if (cluster_.takes_clients()) state_ = ReplicaState::kServing;
      if (!in_doubt_) reason_ = cluster_.takes_clients() ? remark : describe_old_format(cluster_);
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

void StatusBoard::set_advertised(raft::MemberId id, const std::string& address) {
  MutexLock lock(mutex_);
  if (address.empty()) advertised_.erase(id);
  else advertised_[id] = address;
}

void StatusBoard::set_raft(const raft::RaftStatus& status) {
  MutexLock lock(mutex_);
  raft_ = status;
  const env::Duration now = clock_.monotonic();
  if (present_leader(now) != 0) had_leader_at_ = now;
  update_latency(now);
}

void StatusBoard::set_leader(raft::MemberId leader) {
  {
    MutexLock lock(mutex_);
    leader_ = leader;
    if (leader != 0 && leader != last_leader_ && std::exchange(last_leader_, leader) != 0)
      stale_routes_until_ = clock_.monotonic() + kStaleRoutesTime + latency().request();
  }
  settle_waiters();
}

void StatusBoard::begin_catching_up() {
  MutexLock lock(mutex_);
  opened_at_ = clock_.monotonic();
}

void StatusBoard::set_leaving() {
  MutexLock lock(mutex_);
  ++leaving_;
}

void StatusBoard::take_back_leaving() {
  MutexLock lock(mutex_);
  GRAFT_CHECK(leaving_-- > 0);
}

void StatusBoard::set_caught_up() {
  MutexLock lock(mutex_);
  caught_up_ = true;
}

// ---- other members

void StatusBoard::on_frame(raft::MemberId from, raft::LogIndex applied) {
  {
    MutexLock lock(mutex_);
    Peer& sender = peers_[from];
    sender.presence.on_heard(Direction::kIncoming, clock_.monotonic());
    sender.filled = sender.filled || applied != 0;
    if (waiters_.empty()) return;
  }
  settle_waiters();
}

void StatusBoard::on_pong(raft::MemberId from, const MemberReport& report) {
  {
    MutexLock lock(mutex_);
    Peer& sender = peers_[from];
    sender.presence.on_heard(Direction::kOutgoing, clock_.monotonic());
    sender.report = report;
    sender.reported_at = clock_.monotonic();
  }
  settle_waiters();
}

void StatusBoard::on_connection_failed(raft::MemberId id, Direction direction, std::string reason) {
  MutexLock lock(mutex_);
  peers_[id].presence.on_failure(direction, std::move(reason));
}

}  // namespace graft::replication
