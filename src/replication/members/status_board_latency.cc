// The part of StatusBoard that keeps this member's profile, and compares the members' speeds.

#include <algorithm>
#include <utility>

#include <absl/container/inlined_vector.h>

#include "replication/members/status_board.h"

namespace graft::replication {
namespace {

// Shorter than Presence::kAwayAfter, because a driver that connects to a vanished machine waits for 30 s.
constexpr env::Duration kPongIsOverdue = std::chrono::milliseconds(600);
constexpr env::Duration kSlowDiskMargin = std::chrono::milliseconds(200);
// Exceeds any round trip on earth, since a member in a distant region is a good reader for the clients there.
constexpr env::Duration kSlowLinkMargin = std::chrono::milliseconds(600);

}  // namespace

const MemberSpeed* ReplicaStatus::speed(raft::MemberId id) const {
  const auto found = std::ranges::find(speeds, id, &MemberSpeed::id);
  return found == speeds.end() ? nullptr : &*found;
}

MemberSpeed StatusBoard::speed(raft::MemberId id) const {
  MutexLock lock(mutex_);
  return speed_of(id, clock_.monotonic());
}

MemberProfile StatusBoard::own_profile(env::Duration now) const {
  MemberProfile profile = profile_;
  if (now < declines_until_) profile.leader_priority = 0;
  meter_.describe(now, &profile);
  return profile;
}

// The member's own measurements. compare_speeds() adds the comparison with the other members.
MemberSpeed StatusBoard::speed_of(raft::MemberId id, env::Duration now) const {
  MemberSpeed speed{.id = id, .slow = lagging_.contains(id)};
  if (id == self_) {
    speed.profile = own_profile(now);
    speed.fit = is_ready() && !speed.slow;
    return speed;
  }
  const Peer& other = peer(id);
  speed.profile = other.report.profile;
  speed.pong_silence = now - other.reported_at;
  if (other.presence.is_away(now)) {
    speed.profile.fsync = speed.profile.commit_time = std::nullopt;
    return speed;
  }
  const LatencyEstimate round_trip = meter_.round_trip(id);
  if (round_trip.is_known()) speed.round_trip = round_trip.typical();
  const bool is_overdue = speed.pong_silence > kPongIsOverdue + 3 * round_trip.high();
  speed.fit = !is_overdue && other.report.serves && other.report.ready && !speed.slow;
  return speed;
}

// Each member is compared with the slowest of the quickest majority, which sets the pace of commits.
std::vector<MemberSpeed> StatusBoard::compare_speeds(env::Duration now) const {
  std::vector<MemberSpeed> speeds;
  Durations fsyncs, commits;
  size_t voters = 0;
  for (const Member& member : cluster_.members) {
    const MemberProfile& profile = speeds.emplace_back(speed_of(member.id, now)).profile;
    if (!member.has_vote()) continue;
    ++voters;
    if (profile.fsync) fsyncs.push_back(*profile.fsync);
    if (profile.commit_time) commits.push_back(*profile.commit_time);
  }
  const env::Duration usual_fsync = time_of_quickest(fsyncs, voters / 2 + 1);
  const env::Duration usual_commit = time_of_quickest(commits, voters / 2 + 1);
  for (MemberSpeed& speed : speeds) {
    speed.slow = speed.slow || is_much_slower(speed.profile.recent_fsync(), usual_fsync, kSlowDiskMargin) ||
                 is_much_slower(speed.profile.commit_time.value_or(env::Duration(0)), usual_commit, kSlowLinkMargin);
    speed.fit = speed.fit && !speed.slow;
  }
  return speeds;
}

void StatusBoard::update_latency(env::Duration now) {
  absl::InlinedVector<LatencyMeter::Voter, 8> others;
  size_t voters = 0;
  bool has_vote = false;
  for (const Member& member : cluster_.members) {
    if (!member.has_vote()) continue;
    ++voters;
    has_vote = has_vote || member.id == self_;
    const Peer& other = peer(member.id);
    if (member.id == self_ || other.presence.is_away(now)) continue;
    others.push_back({member.id, &other.report.profile});
  }
  const size_t needed = voters / 2 + (has_vote ? 0 : 1);
  meter_.update_quorum(others, needed, leader_, now);
  std::ranges::sort(others, std::greater(),
                    [](const LatencyMeter::Voter& voter) { return voter.profile->spare_bytes; });
  spare_bytes_of_majority_ =
      needed == 0 || others.size() < needed ? UINT64_MAX : others[needed - 1].profile->spare_bytes;
}

void StatusBoard::set_placement(std::string zone, uint32_t leader_priority) {
  MutexLock lock(mutex_);
  profile_.zone = std::move(zone);
  profile_.leader_priority = leader_priority;
}

void StatusBoard::set_erasure(uint64_t finished, std::string leftovers) {
  MutexLock lock(mutex_);
  profile_.erasure = finished;
  profile_.leftovers = std::move(leftovers);
}

void StatusBoard::set_archived(raft::LogIndex index) {
  MutexLock lock(mutex_);
  profile_.archived = index;
}

void StatusBoard::set_spare_bytes(uint64_t bytes) {
  MutexLock lock(mutex_);
  profile_.spare_bytes = bytes;
}

void StatusBoard::set_stuck_members(std::vector<raft::MemberId> ids) {
  MutexLock lock(mutex_);
  profile_.stuck = std::move(ids);
}

void StatusBoard::decline_leadership(env::Duration time) {
  MutexLock lock(mutex_);
  declines_until_ = clock_.monotonic() + time;
}

void StatusBoard::set_lagging(raft::MemberId id, bool lagging) {
  MutexLock lock(mutex_);
  if (lagging) lagging_.insert(id);
  else lagging_.erase(id);
}

void StatusBoard::on_round_trip(raft::MemberId id, const LatencyEstimate& estimate) {
  meter_.set_round_trip(id, estimate);
  MutexLock lock(mutex_);
  peers_[id].presence.set_round_trip(estimate.high());
}

}  // namespace graft::replication
