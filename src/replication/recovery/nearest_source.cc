#include "replication/recovery/nearest_source.h"

#include <algorithm>
#include <utility>

#include "replication/disk/room_report.h"
#include "replication/recovery/healing.h"

namespace graft::replication {
namespace {

constexpr env::Duration kNearerMargin = std::chrono::milliseconds(10);
// A further offer within this time means that the nearer member's snapshot has not helped.
constexpr env::Duration kLeaderOnlyTime = std::chrono::minutes(1);

}  // namespace

void NearestSource::on_offer(const Member& leader, const raft::SnapshotDescriptor& offered) {
  if (asking_) return;
  const env::Duration now = clock_.monotonic();
  if (snapshots_.receiving() && source_ != leader.id) {
    leader_only_until_ = now + kLeaderOnlyTime;
    directory_.call(leader.id, CallKind::kRoom, encode_room_report({RoomReport::Kind::kSnapshotElsewhere, ""}),
                    [](const Result<std::string>&) {});
  } else if (!snapshots_.receiving() && now >= leader_only_until_) {
    const MemberSpeed speed = board_.speed(leader.id);
    if (const std::optional<Member> source = nearer_than(speed)) return ask(*source, leader, offered);
    if (should_meet_members_first(speed)) return;
  }
  receive(leader, leader, offered);  // leaves a transfer alone as long as it makes progress
}

std::optional<Member> NearestSource::nearer_than(const MemberSpeed& leader) const {
  const std::string zone = board_.speed(board_.self()).profile.zone;
  const auto distance = [&](const MemberSpeed& member) {
    return std::pair(zone.empty() || member.profile.zone != zone, member.round_trip.value_or(env::Duration(0)));
  };
  auto least = distance(leader);
  least.second = least.second / 2 - kNearerMargin;
  std::optional<Member> nearest;
  for (const Member& member : directory_.members()) {
    const MemberSpeed speed = board_.speed(member.id);
    if (member.id == leader.id || !speed.fit || !speed.round_trip || distance(speed) >= least) continue;
    least = distance(speed);
    nearest = member;
  }
  return nearest;
}

// A member that has just started may hear a far leader before its neighbours. It then lets one offer pass.
bool NearestSource::should_meet_members_first(const MemberSpeed& leader) {
  const bool is_far = leader.round_trip > 2 * kNearerMargin || !board_.speed(board_.self()).profile.zone.empty();
  const auto is_unknown = [&](const Member& member) {
    return member.id != board_.self() && !board_.speed(member.id).round_trip;
  };
  return is_far && std::ranges::any_of(directory_.members(), is_unknown) && !std::exchange(has_waited_, true);
}

// Reuses the healing request, which asks for a snapshot that includes a given committed entry.
void NearestSource::ask(const Member& source, const Member& leader, const raft::SnapshotDescriptor& offered) {
  leader_only_until_ = clock_.monotonic() + kLeaderOnlyTime;
  const auto answered = [this, source, leader, offered](const Result<std::string>& bytes) {
    asking_ = false;
    if (board_.halted() || board_.is_leaving()) return;
    const Result<HealAnswer> answer = bytes.ok() ? decode_heal_answer(*bytes) : Result<HealAnswer>(bytes.error());
    if (!answer.ok() || answer->kind != HealAnswer::Kind::kOffer) return receive(leader, leader, offered);
    receive(source, leader, {.index = answer->index, .term = answer->term, .data = answer->data});
  };
  const HealRequest request{raft::LogEnd{.term = offered.term, .index = offered.index}};
  asking_ = directory_.call(source.id, CallKind::kHeal, encode_heal_request(request), answered);
}

void NearestSource::receive(const Member& source, const Member& leader, const raft::SnapshotDescriptor& snapshot) {
  if (!snapshots_.receiving()) source_ = source.id;
  if (const std::optional<std::string> lack = snapshots_.receive(source, snapshot, host_))
    snapshots_.decline(leader.id, *lack);
}

}  // namespace graft::replication
