#include "replication/members/presence.h"

#include <algorithm>
#include <utility>

namespace graft::replication {

void Presence::on_heard(Direction direction, env::Duration now) {
  (direction == Direction::kIncoming ? incoming_ : outgoing_) = {now, std::nullopt};
}

void Presence::on_failure(Direction direction, std::string reason) {
  (direction == Direction::kIncoming ? incoming_ : outgoing_).failure = std::move(reason);
}

bool Presence::is_heard(Direction direction, env::Duration now) const {
  const Link& one = link(direction);
  return one.heard && !one.failure && now - *one.heard <= away_after_;
}

bool Presence::is_away(env::Duration now) const {
  return !is_heard(Direction::kIncoming, now) || !is_heard(Direction::kOutgoing, now);
}

// A dead member's two connections fall silent up to one ping interval apart, which must not count as one-way contact.
bool Presence::is_heard_only(Direction direction, env::Duration now) const {
  const Direction other = direction == Direction::kIncoming ? Direction::kOutgoing : Direction::kIncoming;
  if (!is_heard(direction, now) || is_heard(other, now)) return false;
  const std::optional<env::Duration>& stopped = link(other).heard;
  return !stopped || link(direction).heard > *stopped + kAwayAfter / 2;
}

bool Presence::is_one_way(env::Duration now) const {
  return is_heard_only(Direction::kIncoming, now) || is_heard_only(Direction::kOutgoing, now);
}

std::optional<env::Duration> Presence::last_contact(env::Duration now) const {
  if (!incoming_.heard || !outgoing_.heard) return std::nullopt;
  return is_one_way(now) ? std::min(*incoming_.heard, *outgoing_.heard) : std::max(*incoming_.heard, *outgoing_.heard);
}

std::string Presence::reason(env::Duration now) const {
  if (is_heard_only(Direction::kOutgoing, now))
    return "it answers, but does not connect to this node: check that it can reach this node's Raft port";
  const std::string why = outgoing_.failure.value_or(incoming_.failure.value_or("it does not answer"));
  return is_heard_only(Direction::kIncoming, now) ? "it connects to this node, but cannot be reached: " + why : why;
}

}  // namespace graft::replication
