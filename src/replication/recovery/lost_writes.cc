#include "replication/recovery/lost_writes.h"

#include <fmt/format.h>

#include "raft/heartbeat.h"

namespace graft::replication {
namespace {

constexpr env::Duration kLongestLeaderCheck = std::chrono::minutes(1);

}  // namespace

// After a start, the lost entries may still be on their way from the log to the pages.
void LostWrites::on_applied(raft::LogEnd entry) {
  applied_ = entry;
  if (beyond_leader_ != 0 && applied_.index >= beyond_leader_) role_.post([this] { report(); });
}

// A ReadIndex covers all that was committed before the request.
void LostWrites::on_leader(raft::MemberId leader) {
  if (leader == 0 || leader == board_.self()) return;
  const auto compare = [this, committed = driver_.commit_index()](const Result<ReadPoint>& point) {
    if (!point.ok() || point->index >= committed) return;
    beyond_leader_ = committed;
    on_applied(applied_);
  };
  driver_.read_index(clock_.monotonic() + kLongestLeaderCheck, compare);
}

// Terms never fall along a log.
void LostWrites::on_message(std::string_view message) {
  const std::optional<raft::LogEnd> theirs = raft::entry_before_append(message);
  if (!theirs) return;
  const bool contradicts = (theirs->index <= applied_.index && theirs->term > applied_.term) ||
                           (theirs->index >= applied_.index && theirs->term < applied_.term);
  if (contradicts) {
    const Result<raft::MessageInfo> info = raft::inspect_message(message);
    const bool is_from_former_leader = !info.ok() || info->term < driver_.state().term;
    if (!is_from_former_leader) report();
  } else if (theirs->index < driver_.commit_index()) {
    const Result<raft::Term> own = driver_.term(theirs->index);
    if (own.ok() && *own == theirs->term) shared_ = theirs->index;
  }
}

void LostWrites::report() {
  if (board_.halted()) return;
  const std::string first = shared_ == 0 ? "up" : fmt::format("from {}", shared_ + 1);
  const std::string cause =
      fmt::format("committed writes were lost: the leader lacks the log entries {} to {}", first, applied_.index);
  board_.problems().raise(ProblemKind::kLostWrites, cause);
  heal_(Error{ErrorCode::kCorruption, cause});
}

}  // namespace graft::replication
