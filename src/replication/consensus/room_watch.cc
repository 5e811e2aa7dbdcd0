#include "replication/consensus/room_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/readable_bytes.h"
#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kShortBeforeHandover = std::chrono::seconds(2);  // time to learn who else is low on space
// Time for the log to try again with the space of the reserve, and for commits that still fit.
constexpr env::Duration kStuckAfter = 5 * LogWriter::kTryAgain;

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
  board_.problems().set(ProblemKind::kNoSpace, refusal ? no_room_error(*refusal).message : "");
  report_disk(shortage);
  answer_stuck_writes(refusal, now);
}

// The warning begins at the threshold of the alert GraftDiskNearlyFull. It ends at a higher one, so it does not flap.
void RoomWatch::report_disk(const std::optional<std::string>& shortage) {
  Problems& problems = board_.problems();
  problems.set(ProblemKind::kDiskFull, shortage.value_or(""));
  const std::optional<DiskRoom::Level> level = room_.level();
  const uint64_t margin = problems.has(ProblemKind::kDiskNearlyFull) ? 5 : 4;
  if (shortage || !level || level->free / margin >= level->needed) return problems.clear(ProblemKind::kDiskNearlyFull);
  problems.raise(ProblemKind::kDiskNearlyFull, fmt::format("the disk has {} free, and takes no writes below {}",
                                                           readable_bytes(level->free), readable_bytes(level->needed)));
}

// Commits that were proposed before the disks filled stay in the log's queue. While a majority has space they go
// through, under another leader if need be; otherwise their clients would wait for the operator.
void RoomWatch::answer_stuck_writes(const std::optional<std::string>& refusal, env::Duration now) {
  const std::vector<raft::MemberId> voters = refusal ? driver_.configuration().voters : std::vector<raft::MemberId>();
  const auto has_room = [&](raft::MemberId id) {
    return id == options_.self ? !short_since_ : transport_.connected(id) && !admission_.is_short(id, now);
  };
  if (!refusal || 2 * std::ranges::count_if(voters, has_room) > std::ssize(voters)) return stuck_since_.reset();
  if (!stuck_since_) stuck_since_ = now;
  if (now - *stuck_since_ < kStuckAfter) return;
  const Error unknown{ErrorCode::kUnknownOutcome,
                      fmt::format("the commit cannot be written for lack of disk space: {}. It may still take effect "
                                  "when space is freed: read before trying again",
                                  *refusal)};
  if (chain_.expire_in_flight(kStuckAfter, unknown)) lane_.abandon(no_room_error(*refusal));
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
