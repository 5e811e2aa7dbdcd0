#include "replication/consensus/log_writer.h"

#include <algorithm>
#include <iterator>

#include "env/disk_space.h"
#include "env/duration_text.h"
#include "env/trace_limited.h"

namespace graft::replication {
namespace {

constexpr env::Duration kSlowLogSync = std::chrono::milliseconds(500);

}  // namespace

LogWriter::LogWriter(raft::LogFile& log, VoteFile& vote, DiskRoom& room, MemberMetrics& metrics, StatusBoard& board,
                     const env::Clock& clock, env::RoleHandle log_role, env::RoleHandle raft_role,
                     std::function<void(Written)> written, std::function<void(Error)> failed)
    : log_(log),
      vote_(vote),
      room_(room),
      metrics_(metrics),
      board_(board),
      clock_(clock),
      log_role_(std::move(log_role)),
      raft_role_(std::move(raft_role)),
      written_(std::move(written)),
      failed_(std::move(failed)) {}

void LogWriter::enqueue(Write write) {
  GRAFT_CHECK(raft_role_.is_current());
  {
    MutexLock lock(mutex_);
    queue_.push_back(std::move(write));
  }
  if (scheduled_.exchange(true)) return;
  log_role_.post([this] {
    scheduled_ = false;
    run();
  });
}

// Continues where the last try ran out of room.
Status LogWriter::write_batch() {
  for (; appended_ < batch_.size(); ++appended_) {
    Write& write = batch_[appended_];
    if (write.hard_state) GRAFT_TRY(keep_vote(*write.hard_state));
    if (!write.entries.empty() || write.hard_state) {
      GRAFT_TRY(log_.append(write.entries, write.hard_state ? &*write.hard_state : nullptr));
    }
  }
  bool must_sync = std::any_of(batch_.begin(), batch_.end(), [](const Write& write) { return write.must_sync; });
  return must_sync ? sync() : Status();
}

// Measured, so that even the first election on a slow disk knows how long to wait for votes.
Status LogWriter::keep_vote(const raft::HardState& hard_state) {
  if (vote_.kept() == VoteFile::Vote{hard_state.term, hard_state.vote}) return {};
  board_.meter().begin_fsync();
  Status kept = vote_.keep(hard_state.term, hard_state.vote);
  board_.meter().end_fsync(2);  // the file and its directory
  return kept;
}

Status LogWriter::sync() {
  const env::Duration begun = clock_.monotonic();
  board_.meter().begin_fsync();
  Status synced = log_.sync();
  board_.meter().end_fsync(1);
  const env::Duration took = clock_.monotonic() - begun;
  metrics_.log_sync.Observe(std::chrono::duration<double>(took).count());
  if (took > kSlowLogSync) {
    env::trace_limited(env::TraceLevel::kWarning, "disk",
                       "slow fsync: the Raft log took {}; the disk is busy or failing", env::duration_text(took));
  }
  return synced;
}

void LogWriter::run() {
  GRAFT_CHECK(log_role_.is_current());
  {
    MutexLock lock(mutex_);
    std::move(queue_.begin(), queue_.end(), std::back_inserter(batch_));
    queue_.clear();
  }
  if (batch_.empty() || broken_ || waiting_) return;
  Status status = write_batch();
  if (again_without_room(status, [this] { run(); })) return;
  if (!status.ok()) return fail(std::move(status).error());
  Written written;
  for (Write& write : batch_) {
    GRAFT_CHECK(write.node_number >= written.node_number);
    written.node_number = write.node_number;
    written.ready_number = write.ready_number;
    written.messages.insert(written.messages.end(), std::make_move_iterator(write.messages.begin()),
                            std::make_move_iterator(write.messages.end()));
  }
  batch_.clear();
  appended_ = 0;
  raft_role_.post([this, written = std::move(written)]() mutable { written_(std::move(written)); });
}

bool LogWriter::again_without_room(const Status& status, std::function<void()> work) {
  if (!env::lacks_room(status)) return false;
  waiting_ = true;
  room_.ran_out();
  log_role_.post_after(kTryAgain, [this, work = std::move(work)] {
    waiting_ = false;
    work();
  });
  return true;
}

void LogWriter::fail(Error error) {
  broken_ = true;
  raft_role_.post([this, error = std::move(error)] { failed_(error); });
}

void LogWriter::stop() {
  log_role_.post([this] { broken_ = true; });
}

void LogWriter::compact(raft::LogIndex index) {
  log_role_.post([this, index] {
    if (broken_) return;
    Status status = log_.compact(index);
    if (!status.ok())
      env::trace(env::TraceLevel::kWarning, "log", "old entries could not be removed: {}", status.error().message);
  });
}

void LogWriter::reset(raft::LogIndex index, raft::Term term, raft::HardState hard_state, std::function<void()> done) {
  log_role_.post([this, index, term, hard_state, done = std::move(done)]() mutable {
    if (broken_) return;
    batch_.clear();
    appended_ = 0;
    Status status = try_reset(index, term, hard_state);
    if (again_without_room(status, [this, index, term, hard_state, done] { reset(index, term, hard_state, done); }))
      return;
    if (!status.ok()) return fail(std::move(status).error());
    raft_role_.post(std::move(done));
  });
}

Status LogWriter::try_reset(raft::LogIndex index, raft::Term term, const raft::HardState& hard_state) {
  GRAFT_TRY(vote_.keep(hard_state.term, hard_state.vote));
  Result<raft::Term> present = log_.term(index);
  return present.ok() && *present == term ? log_.sync() : log_.reset(index, term, hard_state);
}

}  // namespace graft::replication
