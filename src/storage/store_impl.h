#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>

#include "storage/compaction.h"
#include "storage/page_file.h"
#include "storage/page_heap.h"
#include "storage/release.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

class StoreImpl final : public Store {
 public:
  StoreImpl(std::unique_ptr<PageFile> file, const StoreOptions& options);

  CheckpointMeta durable_meta() const override { return file_->durable_meta(); }
  Status health() const override { return file_->health(); }
  VersionRef applied() const override;
  VersionRef head() const override;
  std::unique_ptr<Fork> fork(const VersionRef& base) override;
  StoreStats stats() const override;
  VersionRef append_head(std::unique_ptr<Fork> fork) override;
  void advance_applied() override;
  void drop_head() override;
  bool collect_garbage(size_t max_pages) override;
  void allow_tight_extents() override { file_->allow_tight_extents(); }
  Result<std::unique_ptr<Checkpoint>> begin_checkpoint(const VersionRef& version, CheckpointMeta meta,
                                                       Placement placement) override;
  bool is_cold() const override { return file_->is_cold(); }
  void notice_evictions() override { file_->notice_evictions(); }
  Status prepare_checkpoints() override;
  Released release_clean_pages(size_t max_pages) override;
  Result<std::string> read_snapshot_chunk(const VersionRef& version, std::string* resume_key,
                                          size_t max_bytes) override;
  Status verify() override { return verify_pages(true); }
  Status verify_written() override { return verify_pages(false); }
  Result<Compacted> compact() override;
  bool move_pages() override;
  bool checkpoint_frees_space() const override { return file_->checkpoint_frees_space(); }
  bool has_released_before(VersionNo version) override { return versions_.has_released_before(version); }
  Result<bool> wipe_free_space(uint64_t* segment) override { return file_->wipe_segment((*segment)++); }
  static Status check_extents(const VersionRef& version);  // see extent_check.h
  static uint64_t count_pinned_versions(const VersionRef& version) { return version.version_->set->pin_count(); }
  static void rebase(Fork& fork, VersionRef head);  // see rebase.h
  static bool is_damaged(const VersionRef& version) { return static_cast<const PageFile*>(version.file_)->failed(); }
  // See sizes.h.
  static TreeSize table_size(const PageReader& pages, TableId table, CountBudget* budget);
  static const Root& root_of(const PageReader& pages) { return *pages.root_; }
  static const FileMap& file_of(const PageReader& pages) { return *pages.file_; }
  static uint64_t checkpoint_bytes(const VersionRef& version) { return version.version_->set->heap().dirty_bytes(); }

 private:
  class Rebase;
  Status verify_pages(bool with_released);

  PageHeap heap_;
  std::unique_ptr<PageFile> file_;
  mutable VersionSet versions_;  // frees into the two above, so it must be destroyed first
  std::atomic<bool> checkpointing_ = false;
  RootMap checkpointed_;                   // as in the durable checkpoint; used by the checkpoint in progress only
  std::set<RootNo> unreleased_;            // roots other than 0 that a checkpoint has written; releasing thread only
  ReleaseCursor release_cursor_;           // used by the releasing thread only
  std::atomic<bool> release_anew_{false};  // a checkpoint has begun: start over
  Compaction compaction_{*file_};
};

}  // namespace graft::storage
