#include "replication/consensus/handover.h"

#include <algorithm>

#include "env/trace.h"

namespace graft::replication {
namespace {

// Cap on the time counted per tick, so that a paused process is not mistaken for a hung disk.
constexpr env::Duration kLongestTick = std::chrono::milliseconds(100);
constexpr env::Duration kTellAfter = std::chrono::seconds(1);   // a live voter may look silent for a moment
constexpr env::Duration kRetryAfter = std::chrono::seconds(1);  // writes pause during each attempt

}  // namespace

bool Handover::because(const std::string& reason) {
  env::Duration now = clock_.monotonic();
  if (now < next_allowed_) return false;
  next_allowed_ = now + kInterval;  // before the transfer begins, because the transfer may fail inside begin_()
  Result<raft::MemberId> to = begin_();
  if (!to.ok()) {
    next_allowed_ = now;
    if (!in_vain_since_) in_vain_since_ = now;
    if (now - *in_vain_since_ < kTellAfter || told_ == reason) return false;
    env::trace(env::TraceLevel::kWarning, "replica", "{}; leadership stays here: {}", reason, to.error().message);
    told_ = reason;
    return false;
  }
  env::trace(env::TraceLevel::kWarning, "replica", "{}; leadership is given to node {}", reason, *to);
  in_vain_since_.reset();
  told_.clear();
  return true;
}

void Handover::note_failure() { next_allowed_ = clock_.monotonic() + kRetryAfter; }

bool LogStall::observe(env::Duration now, const raft::RaftStatus& status, env::Duration fsync) {
  raft::LogIndex own = 0, others = 0;
  for (const raft::Progress& progress : status.progress) {
    if (progress.id == status.id) {
      own = progress.match;
    } else {
      others = std::max(others, progress.match);
    }
  }
  bool still = own == durable_ && own < others;
  stalled_ = still ? stalled_ + std::min(now - last_, kLongestTick) : env::Duration(0);
  durable_ = own;
  last_ = now;
  return stalled_ >= kLimit + 3 * fsync;
}

}  // namespace graft::replication
