#include "replication/consensus/leader_placement.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "env/duration_text.h"

namespace graft::replication {
namespace {

using Advice = LeaderPlacement::Advice;

constexpr env::Duration kHandoverMargin = std::chrono::milliseconds(50);
constexpr env::Duration kCommitTimeResolution = std::chrono::milliseconds(10);  // smaller differences are noise
// A longer gap between observations means that this process was paused, or did not lead.
constexpr env::Duration kLongestObservationGap = std::chrono::seconds(1);
constexpr double kLoadedBytesPerSecond = 500'000;

// links_are_loaded: the leader's own traffic may be filling the links' queues, as it would under any leader.
std::optional<Advice> compare_with_successor(const MemberSpeed& own, const MemberSpeed& other, bool links_are_loaded) {
  if (!other.fit || !other.profile.commit_time || !own.profile.commit_time) return std::nullopt;
  const uint32_t priority = own.profile.leader_priority, other_priority = other.profile.leader_priority;
  if (other_priority > priority) {
    return Advice{Advice::Kind::kPriority, fmt::format("node {} has leader_priority {}, and node {} has {}", other.id,
                                                       other_priority, own.id, priority)};
  }
  const env::Duration own_time = links_are_loaded ? own.profile.recent_fsync() : *own.profile.commit_time;
  if (!is_much_slower(own_time, *other.profile.commit_time, kHandoverMargin)) return std::nullopt;
  if (other_priority < priority && !own.slow) return std::nullopt;
  return Advice{own.slow ? Advice::Kind::kImpaired : Advice::Kind::kFaster,
                fmt::format("a commit takes {} on node {} (fsync: {}), and would take {} on node {}",
                            env::duration_text(own_time), own.id, env::duration_text(own.profile.recent_fsync()),
                            env::duration_text(*other.profile.commit_time), other.id)};
}

}  // namespace

bool leads_better(const MemberSpeed& a, const MemberSpeed& b) {
  const auto rank = [](const MemberSpeed& member) {
    const env::Duration commit = member.profile.commit_time.value_or(env::Duration::max());
    return std::tuple(member.fit, member.profile.leader_priority, -(commit / kCommitTimeResolution));
  };
  return rank(a) > rank(b);
}

bool is_outranked(const ReplicaStatus& status) {
  const MemberSpeed* own = status.speed(status.self);
  return own != nullptr && std::ranges::any_of(status.members, [&](const Member& member) {
           const MemberSpeed& other = *status.speed(member.id);
           return member.has_vote() && other.fit && other.profile.leader_priority > own->profile.leader_priority;
         });
}

// Detects that entries reach no majority. Raft would not notice a network path that drops only large packets, because
// its heartbeats still arrive. A slow link or disk does not count, because the followers' pongs then keep arriving.
bool LeaderPlacement::entries_are_blocked(env::Duration now, const ReplicaStatus& status) {
  if (std::exchange(commit_, status.raft.commit) != status.raft.commit || commit_ == status.raft.last_index)
    progress_at_ = now;
  const env::Duration limit = kBlockedTime + status.failover_allowance / 4;
  const auto receives = [&](const Member& member) {
    return member.has_vote() && status.speed(member.id)->pong_silence < limit;
  };
  const auto voters = std::ranges::count_if(status.members, &Member::has_vote);
  return voters > 2 && now - progress_at_ >= limit && 2 * std::ranges::count_if(status.members, receives) <= voters;
}

std::optional<Advice> LeaderPlacement::observe(env::Duration now, const ReplicaStatus& status, raft::MemberId successor,
                                               uint64_t sent_bytes) {
  const env::Duration gap = now - std::exchange(observed_at_, now);
  if (gap > kLongestObservationGap) content_at_ = progress_at_ = now;
  const auto sent = static_cast<double>(sent_bytes - std::exchange(sent_bytes_, sent_bytes));
  if (sent > kLoadedBytesPerSecond * std::chrono::duration<double>(gap).count()) loaded_until_ = now + kHoldTime;

  if (entries_are_blocked(now, status)) {
    return Advice{Advice::Kind::kStepDown,
                  "log entries reach no majority: check that the other members run, and then the network's MTU"};
  }
  const MemberSpeed *own = status.speed(status.self), *other = status.speed(successor);
  std::optional<Advice> advice;
  if (own != nullptr && other != nullptr) advice = compare_with_successor(*own, *other, now < loaded_until_);
  wants_move_ = advice.has_value();
  if (advice && now - content_at_ < kHoldTime) return std::nullopt;
  content_at_ = now;
  return advice;
}

}  // namespace graft::replication
