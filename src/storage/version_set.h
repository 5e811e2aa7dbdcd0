#pragma once

// Versions, pins, and the freeing of pages.
//
// Invariants
//  V1  Numbers (= stamps) come from one counter, are given to forks and never reused. Along the chain they increase; a
//      fork is appended only if it is newer than every version ever appended.
//  V2  A version that exists is pinned: by a VersionRef, by a fork made from it, or by the set itself (applied, chain).
//      Nothing pins it again once its count has reached 0.
//  V3  A page made by fork b and replaced or erased by fork d is seen by exactly the versions of its chain in [b, d).
//      It is freed when no existing version lies in that interval.
//  V4  A page replaced by version d is retired when d becomes applied, not earlier: the chain may still be dropped. If
//      it is dropped, d's `retired` list is forgotten and the pages in its `made` list are freed instead.
//  V5  A retired page is attached to the newest existing version in its interval. When that version ends, the page
//      moves to the next older one in the interval, or is freed. So a forgotten pin keeps the pages it sees and nothing
//      more.
//  V6  A page's content never changes once its maker is appended; bytes may be added behind the longest version's end.
//  V7  An extent of the page file follows the same intervals; from there it goes to the page file's waiting list,
//      tagged with the current applied version, and is reused when a checkpoint of that version or a later one is
//      durable.
//  V8  What a root may share (families.h) is not retired but given up. The version's Deadlist retires what is left
//      without a holder, and from there on V3 to V7 apply.

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "storage/families.h"
#include "storage/page_heap.h"
#include "storage/page_map.h"
#include "storage/root_map.h"

namespace graft::storage {

class Deadlist;
class VersionSet;

// A page, node or extent that a version no longer has.
struct Retired {
  uint64_t slot = 0;
  VersionNo born = 0;
  bool keep_extent = false;  // heap copy whose extent lives on in a file slot
};

// A whole table that a version dropped: its pages are found and retired in slices.
struct RetiredTable {
  uint64_t slot = 0;
  uint32_t depth = 0;
};

// A page or node that a root no longer has, and that others of its family may have.
struct GivenUp {
  RootNo root = 0;
  Place place;
  uint64_t slot = 0;
  VersionNo born = 0;      // of an extent; 0: unknown
  bool with_tree = false;  // all below it too
};

struct Version {
  VersionNo number = 0;
  Root root;  // number 0
  RootMap others;
  std::shared_ptr<const Families> families;  // null: no root shares pages
  std::atomic<uint64_t> pins = 1;
  std::atomic<bool> cancelled = false;
  VersionSet* set = nullptr;
  Version* private_base = nullptr;  // pinned by this one, which is in no list and owns `made`: private_version.h
  Version* older = nullptr;         // existing versions by number; under the set's mutex
  Version* newer = nullptr;
  std::vector<Retired> attached;  // under the set's mutex
  uint64_t attached_bytes = 0;
  // Until applied or dropped:
  std::vector<PageHeader*> made;
  std::vector<Retired> retired;
  std::vector<RetiredTable> retired_tables;
  std::vector<GivenUp> given_up;
  std::shared_ptr<const Families> families_of_given_up;

  const Root& root_of(RootNo root_number) const;  // an empty one if it does not exist
  std::span<const Families::Member> family_of(RootNo root_number) const {
    return families == nullptr ? std::span<const Families::Member>() : families->family_of(root_number);
  }
  TableList all_tables() const;  // of all roots
};

// Receives the extents that no version sees any more.
class ExtentSink {
 public:
  virtual ~ExtentSink() = default;
  virtual void extent_unseen(uint64_t file_slot, VersionNo applied) = 0;
};

class VersionSet {
 public:
  VersionSet(PageHeap& heap, const FileMap& file, ExtentSink& sink, uint64_t retained_budget_bytes);
  ~VersionSet();
  VersionSet(const VersionSet&) = delete;
  VersionSet& operator=(const VersionSet&) = delete;

  // Must be called first: sets the first version.
  void start(VersionNo number, Root root, RootMap others, std::shared_ptr<const Families> families);

  PageHeap& heap() const { return heap_; }
  VersionNo next_number() { return counter_.fetch_add(1, std::memory_order_relaxed) + 1; }
  Version* pin_applied();
  Version* pin_head();
  static void pin(Version* v) { v->pins.fetch_add(1, std::memory_order_relaxed); }
  void unpin(Version* v);

  // Takes over the version with one pin for the chain; returns it with another one for the caller.
  Version* append(std::unique_ptr<Version> version, VersionNo base);
  void advance();
  void drop_chain();

  // Frees about max_pages of dropped tables; true when nothing is left to do.
  bool collect(size_t max_pages);
  bool has_released_before(VersionNo version);  // see Store
  bool garbage_left() const;

  // Retires an extent that versions in [born, died) may see through a file slot, and no later one.
  void retire_extent(uint64_t file_slot, VersionNo born, VersionNo died);

  uint64_t retained_bytes() const;
  uint64_t pin_count() const;  // versions pinned from outside the set

  // For extent_check.h. seen: what existing versions reach. held: what is attached to them.
  void list_extents(std::set<uint64_t>* seen, std::set<uint64_t>* held) const;

  // Frees an unreachable heap page and its extent, or a file slot's extent.
  void release(const Retired& r);

 private:
  struct WalkFrame {
    uint64_t slot = 0;
    uint32_t depth = 0;
    uint32_t next = 0;
  };
  struct DroppedTable {
    VersionNo died = 0;
    std::vector<WalkFrame> path;
  };

  uint64_t bytes_of(const Retired& r) const;
  void link(Version* v);
  void unlink(Version* v);
  Version* newest_before(VersionNo died);
  // Call with the mutex held. Attaches to the version if it lies in the interval, else adds to `free`.
  void attach_or_free(Version* newest, const Retired& r, std::vector<Retired>* free);
  bool drop_pin_locked(Version* v, std::vector<Retired>* free, std::vector<std::unique_ptr<Version>>* dead);
  void enforce_budget();
  void release_all(const std::vector<Retired>& list);
  static void forget_made(std::deque<Version*>& chain, const Retired& r);
  void free_tree(uint64_t slot, uint32_t depth, std::unordered_set<uint64_t>* freed);
  bool work_off(Deadlist& deadlist, size_t* budget);
  bool collect_deadlists(size_t* budget);
  bool walk_dropped(DroppedTable& t, size_t* budget, uint64_t* unread, std::vector<Retired>* free);

  PageHeap& heap_;
  const FileMap& file_;
  ExtentSink& sink_;
  const uint64_t budget_;
  std::atomic<VersionNo> counter_ = 0;
  std::atomic<VersionNo> applied_number_ = 0;

  mutable std::mutex mutex_;
  Version* newest_ = nullptr;  // list of all existing versions
  Version* applied_ = nullptr;
  std::deque<Version*> chain_;  // after applied, oldest first
  VersionNo last_appended_ = 0;
  uint64_t retained_ = 0;  // bytes attached to versions that are not cancelled
  uint64_t retained_cancelled_ = 0;
  uint64_t existing_ = 0;
  std::deque<DroppedTable> dropped_;
  std::deque<std::unique_ptr<Deadlist>> deadlists_;  // each pins its version

  std::mutex collect_mutex_;  // one collector at a time
};

}  // namespace graft::storage
