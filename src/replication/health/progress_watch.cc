#include "replication/health/progress_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::replication {
namespace {

// A pause of this process counts as one tick of this length, because the answers of the others are still queued.
constexpr env::Duration kLongestCountedTick = std::chrono::seconds(1);
constexpr env::Duration kWaitsInterval = std::chrono::milliseconds(250);  // thousands of writes may be waiting

const char* cause_of_wait(OldestWait::Place place) {
  using enum OldestWait::Place;
  switch (place) {
    case kQueue: return "writes have waited for seconds, because more arrive than the leader can commit";
    case kBackPressure:
      return "writes have waited for seconds, until the members have applied and stored earlier writes";
    case kReservation:
      return "writes have waited for seconds, because another transaction holds their data or database";
  }
  return "";
}

}  // namespace

bool ProgressWatch::Standstill::observe(raft::LogIndex position, bool is_behind, env::Duration passed,
                                        env::Duration limit) {
  const bool stands = std::exchange(position_, position) == position && is_behind;
  waited_ = stands ? waited_ + passed : env::Duration(0);
  is_stuck_ = stands && (is_stuck_ || waited_ >= limit);
  return is_stuck_;
}

void ProgressWatch::on_tick(const raft::RaftStatus& status, bool throttled) {
  const env::Duration now = clock_.monotonic(), limit = board_.latency().standstill();
  const env::Duration previous_tick = std::exchange(last_tick_, now);
  const env::Duration passed = std::min(now - previous_tick, kLongestCountedTick);
  const raft::Term term = status.role == raft::Role::kLeader ? status.term : 0;
  if (std::exchange(led_term_, term) != term) {
    applied_ = throttle_ = {};
    logs_.clear();
  }
  std::vector<raft::MemberId> stuck;
  for (const raft::Progress& log : status.progress) {
    const bool stands = logs_[log.id].observe(log.match, log.match < status.last_index, passed, limit);
    const bool is_full =
        log.id == status.id ? board_.problems().has(ProblemKind::kDiskFull) : admission_.is_short(log.id, now);
    if (stands || is_full) stuck.push_back(log.id);
  }
  const bool entries_wait = applied_.observe(status.applied, status.applied < status.last_index, passed, limit);
  const bool commits_wait = throttle_.observe(0, throttled, passed, limit) || entries_wait;
  const bool is_suspect = term != 0 && (commits_wait || !stuck.empty());
  board_.set_stuck_members(std::move(stuck));
  board_.problems().set(ProblemKind::kWritesStalled, is_suspect ? cause(commits_wait) : "");
  // Writes that have waited for a stalled log, or during a long pause of this process, get their time to drain.
  if (term == 0 || commits_wait || now - previous_tick > limit) {
    next_look_at_waits_ = now + limit;
    board_.problems().clear(ProblemKind::kWritesBlocked);
  }
  if (now >= next_look_at_waits_) judge_waits(now, limit);
}

void ProgressWatch::judge_waits(env::Duration now, env::Duration limit) {
  next_look_at_waits_ = now + kWaitsInterval;
  const OldestWait oldest = oldest_wait_();
  if (oldest.time >= limit) {
    blocked_at_ = now;
    board_.problems().raise(ProblemKind::kWritesBlocked, cause_of_wait(oldest.place));
  } else if (now - blocked_at_ >= limit) {  // no write waits while the blocked clients pause before their next attempt
    board_.problems().clear(ProblemKind::kWritesBlocked);
  }
}

// Returns an empty text if writes commit, or if another problem says why they do not.
std::string ProgressWatch::cause(bool commits_wait) const {
  const ReplicaStatus status = board_.status();
  if (!status.hears_majority() || board_.problems().has(ProblemKind::kNoSpace)) return "";
  if (status.has_writing_majority())
    return commits_wait ? "no write has completed for seconds, because the members do not apply the log in time" : "";
  std::vector<raft::MemberId> idle;
  for (const Member& member : status.members) {
    if (member.has_vote() && !status.takes_entries(member.id)) idle.push_back(member.id);
  }
  return fmt::format("no write commits, because no log entries are stored by node {}", fmt::join(idle, " and node "));
}

}  // namespace graft::replication
