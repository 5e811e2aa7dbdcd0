#include "replication/recovery/doubts.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {

Doubts::Doubts(raft::MemberId self, RaftDriver& driver, Lane& lane, AppliedWaiters& waiters, StatusBoard& board,
               LeadershipTransfer& transfer, PeerTransport& transport, const PeerReports& reports,
               std::function<bool(const Error&)> heal, env::RoleHandle raft_role)
    : self_(self),
      driver_(driver),
      lane_(lane),
      waiters_(waiters),
      board_(board),
      transfer_(transfer),
      transport_(transport),
      reports_(reports),
      heal_(std::move(heal)),
      role_(std::move(raft_role)) {}

void Doubts::on_apply_stopped(raft::LogIndex index, Error error) {
  error.message = fmt::format("log entry {} cannot be applied: {}", index, error.message);
  if (error.code == ErrorCode::kCorruption) {  // an entry of a newer format only needs a newer program
    error.message += fmt::format(
        ". If no member can apply it, stop all members and run `lgraph_backup recover DIRECTORY --before {}` "
        "(docs/operate/disaster-recovery.md)",
        index);
  }
  role_.post([this, index, error = std::move(error)]() mutable { begin(Doubt{index, std::move(error), true}); });
}

void Doubts::on_sums_compared(raft::LogIndex index, Status equal) {
  // Equal sums are posted too: they must end a doubt whose beginning is still queued.
  role_.post([this, index, equal = std::move(equal)]() mutable {
    if (!equal.ok()) return begin(Doubt{index, std::move(equal).error(), false});
    if (!doubt_ || doubt_->stopped) return;
    // A report below these sums would vouch for the earlier sums, with which this member disagreed.
    applied_ = std::max(applied_, index);
    end();
  });
}

void Doubts::begin(Doubt doubt) {
  GRAFT_CHECK(role_.is_current() && doubt.index != 0);
  if (doubt_ && (doubt_->stopped || !doubt.stopped)) return;
  env::trace(env::TraceLevel::kError, "replica", "node {}: {}", self_, doubt.reason.message);
  if (doubt.stopped) {
    const Error error{ErrorCode::kUnavailable, doubt.reason.message};
    waiters_.set_barrier(doubt.index, error);
    lane_.abandon(error);
  }
  board_.begin_doubt(doubt.reason.message, !doubt.stopped);
  if (doubt_) doubt.index = std::min(doubt.index, doubt_->index);
  doubt_ = std::move(doubt);
  report_applied(applied_);
  on_tick();
}

void Doubts::end() {
  doubt_.reset();
  report_applied(applied_);
  waiters_.remove_barrier();
  board_.end_doubt();
}

// The outcomes of the comparisons up to applied_ may still be queued on this role, so the judgement follows them.
void Doubts::on_tick() {
  GRAFT_CHECK(role_.is_current());
  if (doubt_) role_.post([this, compared = applied_] { judge(compared); });
}

void Doubts::judge(raft::LogIndex compared) {
  if (!doubt_ || !driver_.running()) return;
  const std::vector<raft::MemberId> voters = driver_.configuration().voters;
  std::vector<raft::MemberId> sure;
  raft::LogIndex furthest = 0;
  for (raft::MemberId id : voters) {
    if (id == self_ || reports_.applied(id) < doubt_->index || !transport_.connected(id)) continue;
    sure.push_back(id);
    furthest = std::max(furthest, reports_.applied(id));
  }
  if (sure.size() * 2 <= voters.size()) doubt_->majority_at = 0;
  else if (doubt_->majority_at == 0) doubt_->majority_at = furthest;
  // Another member may have got past the doubt by agreeing with later sums, which may end this member's doubt too.
  const bool is_outvoted = doubt_->majority_at != 0 && (doubt_->stopped || compared >= doubt_->majority_at);
  // A program that is too old could not read the snapshot either.
  if (is_outvoted && doubt_->reason.code == ErrorCode::kCorruption && heal_(Error(doubt_->reason))) return;
  // Writes wait for a leader that can apply them.
  if (doubt_->stopped && !sure.empty() && !transfer_.under_way() && driver_.leads())
    transfer_.begin(sure.front(), "this member cannot apply the log", [](const Status&) {});
}

void Doubts::report_applied(raft::LogIndex index) {
  GRAFT_CHECK(role_.is_current());
  applied_ = std::max(applied_, index);
  transport_.set_applied(doubt_ ? std::min(applied_, doubt_->index - 1) : applied_);
}

}  // namespace graft::replication
