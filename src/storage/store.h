#pragma once

// The public interface of the storage layer. See docs/internals/architecture.md, "The one idea", and ADR 0005.
//
//   applied ──fork──> Fork ──seal──> version ──append_head──> head ──advance_applied──> applied'
//
// A Version is immutable; a VersionRef pins it. A Fork is a version under construction: private to one thread
// at a time, readable through the same calls as a version. Sealing a fork makes it a version; versions appended to the
// head chain become `applied` in order, or are dropped from the chain's end.
//
// A version has any number of roots, each with tables of its own (ADR 0021). A VersionRef or Fork is bound to one of
// them, at first to root 0, and its pages are that root's. A root without tables does not exist, and reads as empty.
// Roots can share pages (families.h), which readers do not notice.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file.h"
#include "storage/page_map.h"
#include "storage/root_map.h"
#include "storage/slot.h"
#include "storage/types.h"

namespace graft::env {
class ScratchMemory;
}

namespace graft::storage {

class PageHeap;
class VersionSet;
struct Version;
struct Retired;
struct RetiredTable;

// Pins a version. Copyable, any thread; the last copy's end unpins. Must not outlive its Store.
class VersionRef {
 public:
  VersionRef() = default;
  VersionRef(const VersionRef& o);
  VersionRef(VersionRef&& o) noexcept : version_(o.version_), file_(o.file_), root_(o.root_) { o.version_ = nullptr; }
  VersionRef& operator=(VersionRef o) noexcept {
    std::swap(version_, o.version_);
    std::swap(file_, o.file_);
    std::swap(root_, o.root_);
    return *this;
  }
  ~VersionRef();

  VersionNo number() const;
  PageReader reader() const { return reader_of(root_); }
  RootNo root() const { return root_; }
  VersionRef in(RootNo root) const;  // the same version, bound to another root
  PageReader reader_of(RootNo root) const;
  std::optional<RootNo> root_after(RootNo root) const;  // the next one that exists
  // The roots other than 0 that may have changed since *seen was last passed here, with any version of any store.
  std::vector<RootNo> changed_roots(RootMap* seen) const;
  // See RootMap::sum. Leaves root 0 out.
  Sum128 sum_over_roots(const std::function<Sum128(RootNo, PageReader)>& term) const;
  // The roots that may share pages with this one, and itself, ascending. Empty: it has never shared any.
  std::vector<RootNo> family() const;
  // The disk space of the pages and map nodes that no other root has. Reads map nodes, not the pages.
  uint64_t exclusive_bytes() const;
  // A table's pages from `from` on, ascending, until a visitor returns false. Ranges that a lower-numbered root has too
  // go to `link` instead, so Fork::link can give them to a receiver that has been sent those roots.
  void for_each_part(TableId table, PageNo from, const std::function<bool(PageNo, PageView)>& page,
                     const std::function<bool(PageNo, const Link&)>& link) const;

  explicit operator bool() const { return version_ != nullptr; }
  // Set when the store cancelled this pin because it retained too much (retained-bytes budget): stop and report it.
  bool cancelled() const;

 private:
  friend class StoreImpl;
  friend class Compaction;
  friend class Fork;
  friend class PrivateVersion;
  VersionRef(Version* pinned, const FileMap* file) : version_(pinned), file_(file) {}  // takes over a pin
  Version* version_ = nullptr;
  const FileMap* file_ = nullptr;
  RootNo root_ = 0;
};

// One writer's copy of a version. Not thread-safe; may move between threads. Destroying it frees every page it made.
// Readers and views taken from it must not outlive it or its sealing; get new ones from the sealed version.
class Fork {
 public:
  ~Fork();
  Fork(const Fork&) = delete;
  Fork& operator=(const Fork&) = delete;

  VersionNo base() const { return base_.number(); }
  VersionNo number() const;  // the number that the version will have
  PageReader reader() const { return PageReader(root_, file_); }
  RootNo root() const { return selected_; }
  // Binds the fork to another root. Readers of the former one stay valid.
  void select(RootNo root);
  PageReader reader_of(RootNo root) const;  // unless it is 0 or has been selected: valid until that happens
  const VersionRef& base_version() const { return base_; }
  bool cancelled() const { return base_.cancelled(); }  // as VersionRef::cancelled, for the base version

  // A page of exactly n bytes for the caller to fill; replaces the old page (views of it become invalid). Valid until
  // the next mutation. The buffer of a page that this fork made is reused when the bytes fit.
  char* put(TableId table, PageNo no, size_t n);
  void put(TableId table, PageNo no, std::string_view content);
  // The page's bytes, to change in place; copied first unless this fork made it. The page must exist.
  char* edit(TableId table, PageNo no);
  // The same for a caller that has just read the page. `bytes` is where the page begins now, in the selected root. A
  // page that this fork has made is then not looked up a second time.
  char* edit_viewed(TableId table, PageNo no, const char* bytes);
  // Appends to a page (created when absent). Where the page's buffer has room and no other fork has appended past the
  // version this fork came from, nothing is copied: older versions keep seeing their own, shorter page. Returns the
  // address of the appended bytes.
  char* append(TableId table, PageNo no, std::string_view bytes);
  void erase(TableId table, PageNo no);
  // Drops a whole table at once (O(1) now; its pages are freed later in slices).
  void drop_table(TableId table);

  // Makes a range of pages the same as in another root, in constant time: the two share them until one changes them.
  void link(RootNo source, const Place& range);
  void link_table(RootNo source, TableId table) { link(source, {table, 0, kMaxDepth}); }
  void exchange_table(RootNo other, TableId table);

  // New pages lie there from now on, and the fork can never be sealed. `scratch` outlives it.
  void spill_to(env::ScratchMemory* scratch) { scratch_ = scratch; }

  uint64_t bytes_copied() const { return bytes_copied_; }  // since the fork was made: pages and page-map nodes
  uint64_t bytes_made() const { return bytes_made_; }      // memory this fork alone holds

 private:
  friend class StoreImpl;
  friend class CleanPageReleaser;
  friend class Compaction;
  friend class PrivateVersion;
  Fork(VersionRef base, VersionSet& set, PageHeap& heap);

  std::unique_ptr<Version> seal();
  char* put_in(uint64_t* slot, const Place& place, size_t n);
  uint64_t* slot_for_write(TableId table, PageNo no, uint32_t level = 0);
  uint64_t* own_node(uint64_t* slot, const Place& place);
  PageHeader* make(uint64_t length, uint64_t capacity);
  bool owns(uint64_t slot) const;
  void retire(uint64_t slot, const Place& place, bool keep_extent = false);
  void retire_tree(uint64_t slot, const Place& place);
  void join(RootNo other);
  void free_own(PageHeader* page);
  char* copy_grown(uint64_t* slot, const Place& place, std::string_view old, std::string_view more);

  VersionRef base_;
  VersionSet& set_;
  PageHeap& heap_;
  const FileMap* file_;
  std::unique_ptr<Version> version_;  // under construction
  Root* root_;                        // version_'s selected one
  RootNo selected_ = 0;
  VersionNo floor_ = 0;  // of the selected root
  size_t frozen_ = 0;    // the first pages that it has made: some are shared, so none is its own any more
  env::ScratchMemory* scratch_ = nullptr;
  uint64_t bytes_copied_ = 0;
  uint64_t bytes_made_ = 0;
};

struct CheckpointMeta {
  uint64_t applied_index = 0;  // Raft log index that this version is the result of
  uint64_t applied_term = 0;
  std::string extra;  // the replication layer's: membership, cluster id, epoch (at most 64 KiB)
};

struct StoreOptions {
  uint64_t retained_budget_bytes = uint64_t{4} << 30;  // above it the pin that retains most is cancelled
  // Address space for the page file, which limits its size until the next opening. 0: twice the size of its disk.
  uint64_t map_reserve_bytes = 0;
  // Called once, on the thread that met it, when a page turns out damaged or a write fails: from then on the store is
  // failed (see health()), damaged pages read as absent, and no checkpoint is written. The node has to stop serving and
  // re-sync. The callback may run with the store's locks held: it must only post a task.
  std::function<void(const Error&)> on_damage;
  // Called on a thread that has waited for the disk, perhaps with the store's locks held. May be null.
  std::function<void(uint64_t pages, env::Duration wait)> on_page_faults;
  // A smaller page file never counts as cold (FileMap::is_cold), since a disk delivers all of it within two seconds.
  uint64_t min_cold_bytes = uint64_t{256} << 20;
  // For tests. If set, freed extents are overwritten at once, and this is called when one is read nevertheless.
  std::function<void(const Error&)> on_use_after_free;
  uint32_t move_all_every = 0;  // for tests: compaction moves all pages after every so many checkpoints
};

struct StoreStats {
  uint64_t heap_page_bytes = 0;  // pages held in memory
  uint64_t retained_bytes = 0;   // of these, kept only for pins of old versions
  uint64_t dirty_bytes = 0;      // the disk space for the pages changed since the last durable checkpoint
  uint64_t file_bytes = 0;
  uint64_t free_file_bytes = 0;
  uint64_t spare_file_bytes = 0;  // of the free ones, those that take disk space
  uint64_t pins = 0;              // versions that readers and forks hold, `applied` and the chain included
  uint64_t heap_pages = 0;        // pages and page-map nodes in memory
};

// A checkpoint in progress: call step until it returns true. One at a time. Runs on one thread (background role) while
// readers and writers continue. Destroying it before the end abandons it.
class Checkpoint {
 public:
  virtual ~Checkpoint() = default;
  // Writes about max_bytes and waits until the disk has taken them; true when the superblock is durable. After an error
  // the node has to stop serving.
  virtual Result<bool> step(uint64_t max_bytes) = 0;
  virtual const CheckpointMeta& meta() const = 0;
  virtual uint64_t bytes_written() const = 0;
};

class Store {
 public:
  // Opens DIRECTORY/pages.graft or creates an empty store (version 1, no tables, durable_meta().applied_index == 0).
  // kCorruption names file and offset.
  static Result<std::unique_ptr<Store>> open(env::FileSystem& fs, const std::string& directory, StoreOptions options);
  virtual ~Store() = default;

  // Meta of the newest durable checkpoint. Any thread.
  virtual CheckpointMeta durable_meta() const = 0;
  // OK, or the first damage or failed write; never OK again after that. Any thread.
  virtual Status health() const = 0;

  // Any thread.
  virtual VersionRef applied() const = 0;
  virtual VersionRef head() const = 0;                             // == applied() when the chain is empty
  virtual std::unique_ptr<Fork> fork(const VersionRef& base) = 0;  // bound like `base`
  virtual StoreStats stats() const = 0;
  virtual bool is_cold() const = 0;  // see FileMap

  // One thread at a time each (lane, apply). The fork's base must be the current head, and the fork must have been made
  // after the last append_head or drop_head: discard a fork that was open across one of them.
  virtual VersionRef append_head(std::unique_ptr<Fork> fork) = 0;
  // The oldest version of the chain becomes `applied`; retired pages are freed as pins allow.
  virtual void advance_applied() = 0;
  // Drops the whole chain: head() == applied() again. Pins on dropped versions keep their pages until released.
  virtual void drop_head() = 0;

  // Frees about max_pages pages of dropped tables (advance_applied does a little of it too); false: nothing is left.
  virtual bool collect_garbage(size_t max_pages) = 0;

  // Finds pages that the system has evicted, so that they are prefetched like pages that were never read. Call twice a
  // second, on one thread.
  virtual void notice_evictions() = 0;

  // Reads all page maps to find the free space, which the first checkpoint would otherwise do.
  virtual Status prepare_checkpoints() = 0;
  // From now on checkpoints may store embeddings in tight extents (extent_allocator.h), which a program from before
  // kPageFileWithTightExtents cannot read. Any thread.
  virtual void allow_tight_extents() = 0;
  // `version` must be applied (not only head). A file that has too many gaps gets kGaps in any case.
  virtual Result<std::unique_ptr<Checkpoint>> begin_checkpoint(const VersionRef& version, CheckpointMeta meta,
                                                               Placement placement = Placement::kGaps) = 0;
  // Switches about max_pages heap copies that are also in the page file to the mapped file, looking at several times as
  // many, and makes a new head version with no logical change; append_head and advance_applied must not run meanwhile.
  // Starts from the beginning after each checkpoint.
  struct Released {
    bool version = false;  // a head version was made: advance over it as over any other
    bool more = false;     // call again
  };
  virtual Released release_clean_pages(size_t max_pages) = 0;

  // Snapshot streaming: all pages of a pinned version in (root, table, page) order, resumable from any key. resume_key
  // is empty at first; each call advances it. Returns encoded, checksummed chunks of about max_bytes; empty at the end.
  // kCorruption: a page is damaged here.
  virtual Result<std::string> read_snapshot_chunk(const VersionRef& version, std::string* resume_key,
                                                  size_t max_bytes) = 0;
  // The receiving side: fork() on an empty store, apply_snapshot_chunk per chunk, append_head, advance, checkpoint. For
  // data larger than memory: append, advance, checkpoint and release_clean_pages every few 100 MB. kCorruption: the
  // fork is unchanged.
  static Status apply_snapshot_chunk(Fork& fork, std::string_view chunk);

  // Recomputes the checksum of every page of the applied version that is in the file; kCorruption names file and
  // offset. Any thread; slow.
  virtual Status verify() = 0;
  // The same for only the pages that checkpoints have written and release_clean_pages has not released yet.
  virtual Status verify_written() = 0;

  // Compaction (compaction.h) returns free space to the file system. On the checkpoints' thread, after a checkpoint:
  // call compact until it is done, and move_pages whenever it says so. Each call does one slice.
  enum class Compacted { kDone, kMore, kMovePages };
  virtual Result<Compacted> compact() = 0;
  // Like release_clean_pages: true if a head version was made, in which the pages are dirty again.
  virtual bool move_pages() = 0;
  // A checkpoint is worth making even if nothing has changed: space waits for it.
  virtual bool checkpoint_frees_space() const = 0;

  // For an erasure. True: no pin keeps an earlier version, so the next checkpoint frees all that only those had.
  virtual bool has_released_before(VersionNo version) = 0;
  // Overwrites the unused bytes in the next segment of the page file. *segment is 0 at first. False: the file is done,
  // and synced. On the checkpoints' thread, between checkpoints, and after the first one.
  virtual Result<bool> wipe_free_space(uint64_t* segment) = 0;
};

}  // namespace graft::storage
