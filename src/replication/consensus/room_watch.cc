#include "replication/consensus/room_watch.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kShortBeforeHandover = std::chrono::seconds(2);  // time to learn who else is low on space

}  // namespace

void RoomWatch::on_tick(const raft::RaftStatus& status) {
  GRAFT_CHECK(role_.is_current());
  const env::Duration now = clock_.monotonic();
  const std::optional<std::string> shortage = room_.shortage();
  if (!shortage) short_since_.reset();
  if (shortage && !short_since_) short_since_ = now;
  std::optional<std::string> refusal;
  if (status.role == raft::Role::kLeader) {
    refusal = lead(shortage, now);
  } else if (shortage && now - told_at_ >= WriteAdmission::kSayAgain) {
    told_at_ = now;
    directory_.call(status.leader, CallKind::kRoom, encode_room_report({RoomReport::Kind::kShort, *shortage}),
                    [](const Result<std::string>&) {});
  }
  hold_back(status, !refusal);
  board_.set_no_room(refusal.value_or(""));
}

// Returns why clients' writes are refused.
std::optional<std::string> RoomWatch::lead(const std::optional<std::string>& shortage, env::Duration now) {
  const std::vector<raft::MemberId> voters = driver_.configuration().voters;
  if (shortage && voters.size() > 1 && now - *short_since_ >= kShortBeforeHandover)
    transfer_.hand_over_because(fmt::format("the disk of {} is full", options_.directory));
  auto answers = [this](raft::MemberId id) { return id == options_.self || transport_.connected(id); };
  return admission_.refusal(voters, answers, shortage, now);
}

// These members need their remaining space for votes.
void RoomWatch::hold_back(const raft::RaftStatus& status, bool possible) {
  const env::Duration now = clock_.monotonic();
  std::set<raft::MemberId> held;
  for (const raft::Progress& progress : status.progress) {
    if (possible && progress.id != options_.self && admission_.is_short(progress.id, now)) held.insert(progress.id);
  }
  if (held == held_back_) return;
  for (raft::MemberId id : held) driver_.set_window(id, 0);
  for (raft::MemberId id : held_back_) {
    if (!held.contains(id)) driver_.set_window(id, RaftDriver::kWindow);
  }
  held_back_ = std::move(held);
}

void RoomWatch::note_shortage(raft::MemberId id, std::string why) {
  GRAFT_CHECK(role_.is_current());
  const env::Duration now = clock_.monotonic();
  if (!admission_.is_short(id, now)) env::trace(env::TraceLevel::kWarning, "disk", "node {}: {}", id, why);
  admission_.note_shortage(id, std::move(why), now);
}

}  // namespace graft::replication
