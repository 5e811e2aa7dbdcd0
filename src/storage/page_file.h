#pragma once

// The page file: one file of extents, each a page or a map node behind a checksummed header, and two superblocks.
//
//   newest superblock ──> root record (tables, meta) ──> map nodes ──> pages       all by file slots
//                           └──> a record for each other root (tables) ──> map nodes ──> pages
//
// Invariants
//  F1  An extent that a durable checkpoint reaches is never overwritten: it is reused only after a checkpoint that does
//      not reach it is durable, and no version sees it (V7).
//  F2  Order on disk: extents, sync, superblock, sync. The superblock written is the one that does not hold the newest
//      durable checkpoint, so a crash at any moment leaves that one whole.
//  F3  A map node in the file has file slots only: everything below it was written before it.
//  F4  The file's map is only read, and never past written_end. Writes go through the File door.
//  F5  Data read from the map is used only after its checksum has been compared once since the store was opened, or
//      since the extent was written. Damage makes the store failed permanently (fail()). The same bit tells what is
//      probably in memory: the first touch of an extent asks the disk for all of it at once, and for the next
//      pages of a table that is being scanned (ReadAhead). The system itself reads nothing ahead.
//  F6  Free space is not recorded on disk: the first checkpoint after opening marks what the durable checkpoint reaches
//      (map nodes only) before it allocates.
//  F7  Only free space becomes a hole, and the file is cut only to the size that a durable superblock names.

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file.h"
#include "storage/extent_allocator.h"
#include "storage/families.h"
#include "storage/page_file_format.h"
#include "storage/page_map.h"
#include "storage/read_ahead.h"
#include "storage/size_cache.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

using RootTables = std::map<RootNo, TableList>;

class PageFile final : public FileMap, public ExtentSink {
 public:
  // Opens or creates DIRECTORY/pages.graft.
  static Result<std::unique_ptr<PageFile>> open(env::FileSystem& fs, const std::string& directory,
                                                const StoreOptions& options);
  ~PageFile() override;

  VersionNo durable_version() const;
  CheckpointMeta durable_meta() const;
  RootTables durable_roots() const;
  std::vector<Families::Member> durable_families() const;  // when it is opened
  // The roots other than 0 that checkpoints have written since the last call.
  std::set<RootNo> take_written_roots();
  const std::string& path() const { return path_; }

  // Records the first damage or failed write, permanently. Any thread.
  void fail(Error error) const;
  Status health() const;
  bool failed() const { return failed_.load(std::memory_order_acquire); }

  // ExtentSink. Any thread.
  void extent_unseen(uint64_t file_slot, VersionNo applied) override;

  // FileMap. Any thread.
  void request(uint64_t file_slot) const override;
  void fetch(std::vector<uint64_t> file_slots) const override;

  // Compares an extent's checksum now, even if it was verified before.
  Status check(uint64_t file_slot) const;

  void notice_evictions();  // see Store
  bool is_in_memory(uint64_t file_slot) const { return !is_missing(extent_range(file_slot)); }
  bool maps(const char* address) const {
    return reinterpret_cast<uintptr_t>(address) - reinterpret_cast<uintptr_t>(base_) < options_.map_reserve_bytes;
  }
  SizeCache& sizes() const { return sizes_; }

  // Checkpoint thread only, in this order: rebuild until done; any number of allocate, write, sync; then commit.
  bool rebuilt() const { return rebuilt_; }
  Result<bool> rebuild_step(size_t max_nodes);
  bool begin_runs();                                                           // see ExtentAllocator
  uint64_t allocate(uint64_t length, Placement placement = Placement::kGaps);  // the offset behind the header
  void allow_tight_extents();                                                  // any thread
  void give_back_unwritten(uint64_t file_slot, uint64_t length);
  Status write(uint64_t offset, std::string_view bytes);
  Status write_back();  // starts writing to the disk, without a sync
  Status sync();
  // Root records and superblock; durable when it returns. changed: root 0, and the others that may differ from the
  // durable ones; without tables if they are gone.
  Status commit(const RootTables& changed, const Families* families, VersionNo version, const CheckpointMeta& meta);

  // For compaction.h. Checkpoint thread, between checkpoints.
  Result<bool> punch_holes();  // a few; true: call again
  bool choose_vacated();
  void stop_vacating();
  bool is_vacated(uint64_t file_slot) const;
  bool checkpoint_frees_space() const;
  Result<bool> wipe_segment(uint64_t segment);  // see Store::wipe_free_space

  uint64_t file_bytes() const;
  uint64_t free_bytes() const;
  uint64_t spare_bytes() const;
  // For extent_check.h. seen: the extents that versions reach. held: those that are still to be retired.
  Status check_extents(const std::set<uint64_t>& seen, std::set<uint64_t> held) const;
  // For check_extents(): the space of a checkpoint's batch, which stays unreachable for several steps of the
  // checkpoint.
  void set_unpublished_bytes(uint64_t bytes) { unpublished_bytes_ = bytes; }

  // Fills in the header that stands before the bytes in `extent`.
  static void seal(char* extent, uint64_t data_offset, ExtentHeader header, std::string_view bytes);

 protected:
  const char* first_touch(uint64_t slot) const override;
  const char* first_touch_in_table(uint64_t slot, uint64_t top, uint32_t depth, PageNo no) const override;

 private:
  struct StoredRoot {
    uint64_t slot = 0;  // of its record; 0: the root is gone
    TableList tables;
  };
  using StoredRoots = std::map<RootNo, StoredRoot>;
  struct Durable {
    Superblock superblock;
    CheckpointMeta meta;
    TableList tables;  // of root 0
    StoredRoots others;
    std::vector<Families::Member> families;  // as they were when the file was opened
  };
  struct RebuildFrame {
    uint64_t slot = 0;
    uint32_t depth = 0;
    uint32_t next = 0;
  };

  PageFile(std::string path, StoreOptions options);
  static Status create(env::FileSystem& fs, const std::string& directory, const std::string& path);
  Status load();
  Status reserve_addresses(uint64_t size);
  Status load_root(const Superblock& superblock);
  Result<std::string_view> read_record(uint64_t slot, RootNo root) const;
  TableList durable_tables() const;  // of all roots
  Result<uint64_t> write_record(RootNo root, VersionNo version, std::string_view record,
                                std::vector<uint64_t>* written);
  Result<Superblock> write_roots(const RootTables& changed, const Families* families, VersionNo version,
                                 const CheckpointMeta& meta, StoredRoots* stored, std::vector<uint64_t>* written);
  Status check_not_overwritten() const;
  Status check_same(uint64_t slot, uint32_t depth, TableId table, PageNo first) const;
  Error damaged(uint64_t offset, const std::string& what) const;
  struct Range {
    uint64_t begin = 0, end = 0;
  };
  Range extent_range(uint64_t slot) const;
  bool is_missing(const Range& range) const;
  bool shares_touched_block(const Range& range) const;
  Range with_neighbours(const Range& range) const;
  void request_ranges(std::vector<Range> ranges) const;
  void request_all(const std::vector<uint64_t>& slots) const;
  void request_children(uint64_t node, uint64_t from) const;
  void read_missing(std::span<const Range> missing) const;
  const char* verify_once(uint64_t slot) const;
  void list_pages(uint64_t slot, const Place& place, ReadAhead::Window* window, std::vector<uint64_t>* slots) const;
  void note_missing_pages() const;
  bool forget_evicted();
  Result<bool> mark(uint64_t slot, bool may_be_shared = false);
  void list_tables_to_mark();
  void forget_verified(uint64_t offset);
  uint64_t gain_of(uint64_t file_slot) const;
  void free_after_commit(VersionNo durable, std::vector<uint64_t> slots);
  void free_extent(uint64_t file_slot);
  void poison(uint64_t file_slot);
  void report_if_poisoned(uint64_t offset) const;
  uint64_t cut_tail();
  void shrink_to(uint64_t size);

  const std::string path_;
  StoreOptions options_;  // map_reserve_bytes: the size actually reserved
  std::unique_ptr<env::File> file_;
  std::atomic<uint64_t> written_end_ = 0;

  mutable std::mutex mutex_;  // durable_, written_roots_, failure_, waiting_, waiting_gain_, allocator_
  mutable Status failure_;
  mutable std::atomic<bool> failed_ = false;
  Durable durable_;
  std::set<RootNo> written_roots_;
  std::vector<std::pair<VersionNo, uint64_t>> waiting_;
  uint64_t waiting_gain_ = 0;  // about the bytes that the next checkpoint will free
  ExtentAllocator allocator_;

  mutable SizeCache sizes_{*this};
  mutable ReadAhead read_ahead_;
  uint64_t looked_at_ = 0;                           // the position of forget_evicted() in the file
  std::atomic<uint64_t> round_ = 0;                  // the calls of notice_evictions()
  mutable std::atomic<uint64_t> missing_until_ = 0;  // before this round, pages are expected to be missing from memory
  std::atomic<uint64_t> crowded_until_ = 0;          // before this round, the system is expected to evict pages

  // Checkpoint thread.
  uint64_t unpublished_bytes_ = 0;
  bool has_tight_extents_ = false;  // one has been allocated since the file was opened
  bool rebuilt_ = false;
  bool rebuilding_ = false;
  TableList rebuild_tables_;     // still to mark
  size_t rebuild_unshared_ = 0;  // so many at its start are of roots without a family
  std::vector<RebuildFrame> rebuild_path_;
};

}  // namespace graft::storage
