#pragma once

#include <array>
#include <string>
#include <vector>

#include "storage/page_file.h"
#include "storage/page_heap.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

// Writes the pages and map nodes of one version that have no extent yet, children before their node (F3), then the
// superblock. Walks the version with an explicit path, so that it can stop after any number of bytes.
class VersionCheckpoint final : public Checkpoint {
 public:
  // content: of `version`. checkpointed: the roots of the durable checkpoint, which are skipped; replaced at the end.
  VersionCheckpoint(PageFile& file, PageHeap& heap, VersionSet& versions, VersionRef version, const Version& content,
                    RootMap& checkpointed, CheckpointMeta meta, Placement placement, std::atomic<bool>& busy);
  ~VersionCheckpoint() override;

  Result<bool> step(uint64_t max_bytes) override;
  const CheckpointMeta& meta() const override { return meta_; }
  uint64_t bytes_written() const override { return bytes_written_; }

 private:
  struct Frame {
    PageHeader* node = nullptr;
    uint32_t depth = 0;
    uint32_t next = 0;
    PageNo first = 0;
    std::array<uint64_t, kFanout> image;  // the node as it will be on disk
  };
  struct Pending {
    uint64_t slot = 0;  // file slot given to it
    PageHeader* page = nullptr;
    uint64_t length = 0;
    TableId table = 0;
    PageNo key = 0;
    std::string node;  // a node's image; empty: the page's own bytes
  };

  Result<bool> run(uint64_t max_bytes);
  void collect_batch(uint64_t step_bytes);
  void walk(uint64_t max_bytes);
  bool has_walked() const { return table_ == tables_.size(); }
  bool begins_related_root() const;
  // The file slot for a slot that needs no writing; 0 if it does.
  static uint64_t clean_slot(uint64_t slot);
  uint64_t enqueue_page(uint64_t slot, PageNo no);
  uint64_t enqueue_node(const Frame& frame);
  Status write_run();
  void publish_batch();
  void publish(const Pending& p);

  PageFile& file_;
  PageHeap& heap_;
  VersionSet& versions_;
  std::atomic<bool>& busy_;
  VersionRef version_;
  const RootMap& others_;           // of version_
  const Families* const families_;  // the same; may be null
  RootMap& checkpointed_;
  RootTables changed_;           // filled at the end
  TableList tables_;             // of the changed roots; turned into the tables on disk, one by one
  std::vector<RootNo> root_of_;  // for each of tables_
  CheckpointMeta meta_;
  size_t table_ = 0;
  std::vector<Frame> path_;
  Placement placement_;
  std::vector<Pending> pending_;  // the current batch, in the order of the file
  size_t written_ = 0;            // of pending_
  uint64_t pending_bytes_ = 0;
  uint64_t bytes_written_ = 0;
  bool done_ = false;
};

}  // namespace graft::storage
