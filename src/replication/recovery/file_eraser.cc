#include "replication/recovery/file_eraser.h"

#include <absl/strings/numbers.h>

#include "env/trace.h"
#include "env/trace_limited.h"
#include "graph/erasure/erasure_records.h"
#include "replication/recovery/leftover_files.h"

namespace graft::replication {

void FileEraser::poll() {
  GRAFT_CHECK(deps_.background.is_current());
  if (erasure_ != 0 || deps_.checkpointer.has_stopped()) return;
  const Chain::Standing now = deps_.chain.standing();
  const uint64_t ordered = graph::newest_erasure(graph::GraphView(now.applied.version));
  if (ordered != 0 && !finished_) {
    const Result<std::string> text = deps_.files.read_file(path_);
    uint64_t recorded = 0;
    finished_ = text.ok() && absl::SimpleAtoi(*text, &recorded) && recorded <= ordered ? recorded : 0;
  }
  publish();
  if (ordered == finished_.value_or(0) || deps_.log.last_index() < now.applied.index) return;
  erasure_ = ordered;
  store_ = now.store;
  version_ = now.applied.version.number();
  deps_.log_role.post([this] {
    const bool rolled = !deps_.board.halted() && deps_.log.roll_over().ok();
    deps_.background.post([this, rolled, last_old_entry = deps_.log.last_index()] {
      if (rolled) return await_readers(last_old_entry);
      erasure_ = 0;
    });
  });
}

bool FileEraser::must_begin_again() {
  if (deps_.checkpointer.has_stopped() || store_.lock() != deps_.chain.store()) erasure_ = 0;
  return erasure_ == 0;
}

void FileEraser::publish() {
  if (!finished_) return;
  Result<std::string> folders = list_leftover_folders(deps_.files, directory_);
  if (folders.ok()) deps_.board.set_erasure(*finished_, std::move(folders).value());
}

// Followers wait for the leader's archive too, because the next leader continues the archive from its own log.
bool FileEraser::is_archived(raft::LogIndex index) const {
  const raft::MemberId leader = deps_.board.leader();
  return deps_.board.speed(leader != 0 ? leader : deps_.board.self()).profile.archived >= index;
}

void FileEraser::await_readers(raft::LogIndex last_old_entry) {
  constexpr env::Duration kPause = std::chrono::milliseconds(50);
  if (must_begin_again()) return;
  const raft::LogIndex last = std::min(last_old_entry, deps_.log.last_index());  // a new leader may have cut the tail
  if (deps_.chain.applied().index >= last && deps_.chain.store()->has_released_before(version_) && is_archived(last)) {
    log_to_drop_ = last;
    return deps_.checkpointer.request([this] { wipe(0); });
  }
  deps_.background.post_after(kPause, [this, last_old_entry] { await_readers(last_old_entry); });
}

void FileEraser::wipe(uint64_t segment) {
  constexpr env::Duration kUntilLogIsDropped = std::chrono::milliseconds(200);
  if (must_begin_again()) return;
  const env::Duration begun = deps_.clock.monotonic();
  const std::shared_ptr<storage::Store> store = store_.lock();
  const Result<bool> more =
      store == nullptr || deps_.checkpointer.is_writing() ? true : store->wipe_free_space(&segment);
  if (more.ok() && *more) {
    deps_.background.post_after(Checkpointer::pause_after(deps_.clock.monotonic() - begun),
                                [this, segment] { wipe(segment); });
    return;
  }
  deps_.background.post_after(kUntilLogIsDropped + deps_.board.latency().request(), [this, more] {
    if (!more.ok()) return finish(more.error());
    deps_.snapshots.remove_former_stores([this](const Status& removed) { finish(removed); });
  });
}

void FileEraser::finish(const Status& wiped) {
  if (must_begin_again()) return;
  if (const Status done = wiped.ok() ? record() : wiped; !done.ok())
    env::trace_limited(env::TraceLevel::kWarning, "erasure", "the erasure begins again: {}", done.error().message);
  erasure_ = 0;
}

// The file needs no fsync: if the file is lost, the member only repeats the erasure.
Status FileEraser::record() {
  if (deps_.log.first_index() <= log_to_drop())
    return Error{ErrorCode::kUnavailable, "the older Raft log is still in use"};
  GRAFT_TRY(remove_leftover_files(deps_.files, directory_, deps_.chain.applied().version));
  GRAFT_TRY_ASSIGN(const std::unique_ptr<env::File> file, deps_.files.open(path_, env::OpenMode::kCreate));
  GRAFT_TRY(file->write_at(0, std::to_string(erasure_)));
  finished_ = erasure_;
  publish();
  env::trace(env::TraceLevel::kInfo, "erasure", "deleted data has been erased from this member's page file and log");
  return {};
}

}  // namespace graft::replication
