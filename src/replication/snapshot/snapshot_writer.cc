#include "replication/snapshot/snapshot_writer.h"

#include <utility>

#include "storage/store_flush.h"

namespace graft::replication {

Status SnapshotWriter::open(StoreGenerations& generations) {
  GRAFT_CHECK(background_.is_current());
  GRAFT_TRY_ASSIGN(std::string directory, generations.prepare_next());
  GRAFT_TRY_ASSIGN(auto store, storage::Store::open(fs_, directory, options_));
  store_ = std::move(store);
  fork_ = store_->fork(store_->head());
  return {};
}

void SnapshotWriter::set_meta(storage::CheckpointMeta meta) {
  MutexLock lock(mutex_);
  meta_ = std::move(meta);
}

Status SnapshotWriter::write(std::string_view chunk) {
  GRAFT_CHECK(background_.is_current());
  GRAFT_TRY(storage::Store::apply_snapshot_chunk(*fork_, chunk));
  if (fork_->bytes_made() < kFlushBytes) return {};
  seal();
  GRAFT_TRY(storage::write_checkpoint(*store_, {}));  // log index 0 marks it as incomplete until the end
  GRAFT_TRY(store_->verify_written());                // now, since the whole store may not fit into memory
  storage::release_all_clean_pages(*store_);
  fork_ = store_->fork(store_->head());
  return {};
}

void SnapshotWriter::seal() {
  store_->append_head(std::exchange(fork_, nullptr));
  store_->advance_applied();
}

Result<std::shared_ptr<storage::Store>> SnapshotWriter::finish() {
  GRAFT_CHECK(background_.is_current());
  storage::CheckpointMeta meta;
  {
    MutexLock lock(mutex_);
    meta = meta_;
  }
  if (meta.applied_index == 0) return Error{ErrorCode::kInvalidArgument, "the snapshot lacks its first frame"};
  seal();
  GRAFT_TRY(storage::write_checkpoint(*store_, std::move(meta)));
  GRAFT_TRY(store_->verify_written());
  return std::exchange(store_, nullptr);
}

}  // namespace graft::replication
