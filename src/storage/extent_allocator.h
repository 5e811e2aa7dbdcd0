#pragma once

// Tracks free space in the page file. The file is divided into segments of 1 MiB; a segment holds extents of one size
// class (eight classes per doubling, from 256 bytes to 512 KiB); larger extents take several adjacent segments.
// Allocating and freeing are O(1), whatever the number of holes. None of this is on disk: after opening, it is rebuilt
// from the map nodes (mark()), which make up a five-hundredth of the file. Not thread-safe.
//
// An embedding of a common dimension fills a size class exactly, so its tag and the extent's header would push it into
// the next one. Each class from 1 to 32 KiB therefore has a *tight* twin that is 64 bytes larger, for contents that
// exceed the class by up to 8 bytes.
//
// For compaction the allocator also knows how far each segment takes disk space, and which segments are to be vacated.

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "storage/page_file_format.h"

namespace graft::storage {

class ExtentAllocator {
 public:
  ExtentAllocator();

  // Size that an extent for `bytes` (header included) takes, unless it is tight.
  static uint64_t extent_bytes(uint64_t bytes);
  static uint64_t extent_bytes_at(uint64_t offset, uint64_t bytes);  // of any extent
  void allow_tight_extents() { allows_tight_ = true; }

  // Rebuilding: begin with the number of segments in the file, then mark the extents in use; false if one overlaps
  // another.
  void begin_rebuild(uint64_t segments);
  [[nodiscard]] bool mark(uint64_t offset, uint64_t bytes);
  void end_rebuild();

  // Starts a series of allocations with kRuns, which no other allocation or free may interrupt. The extents of a series
  // share no block with other extents, so whole blocks may be written. False: the gaps between extents have reached
  // half of the used bytes, and have to be filled.
  bool begin_runs();
  uint64_t allocate(uint64_t bytes, Placement placement = Placement::kGaps);  // file offset
  void free(uint64_t offset, uint64_t bytes);

  bool in_use(uint64_t offset, uint64_t bytes) const;
  std::vector<uint64_t> extents_in(uint64_t segment) const;  // offsets, ascending; a large extent may begin earlier

  uint64_t segments() const { return segments_.size(); }
  uint64_t used_bytes() const { return used_bytes_; }
  uint64_t spare_bytes() const { return backed_bytes_ - used_bytes_; }  // free, and taking disk space

  // A round is what one checkpoint frees. The next checkpoint is likely to fill that space again, so it becomes a hole
  // only when another round has begun.
  void begin_round() { ++round_; }
  struct Hole {
    uint64_t offset = 0, bytes = 0;
  };
  // The free end of a segment, or a free segment, which no longer counts as taking disk space.
  std::optional<Hole> take_hole();
  bool has_holes_after_round() const;
  // Forgets the segments at the end of the file that are holes. Returns the end of the others.
  uint64_t cut_tail();
  bool has_tail() const { return segments_.back().size_class == kFree; }  // which may not be a hole yet

  // Chooses the segments whose extents should move: those that are less than half full, and those far out in a file
  // that is mostly free. They take no new extents until they are empty. False: too little would be gained.
  // all_every: not 0: all segments, in every so many rounds.
  bool choose_vacated(uint32_t all_every);
  void stop_vacating();
  bool is_vacated(uint64_t offset) const {
    return offset / kSegmentBytes < segments_.size() && segments_[offset / kSegmentBytes].vacated;
  }

 private:
  static constexpr uint32_t kNone = ~uint32_t{0};
  static constexpr uint16_t kFree = 0xffff;
  static constexpr uint16_t kLarge = 0xfffe;

  struct Segment {
    uint16_t size_class = kFree;
    bool listed = false;  // in its class's list of segments with room
    bool vacated = false;
    uint32_t backed = 0;    // bytes from its start that may take disk space
    uint32_t freed_in = 0;  // the last round that freed one of its extents
    uint32_t used = 0;      // extents in use
    uint32_t first = 0;     // kLarge: the segment in which the extent begins
    uint32_t hint = 0;      // no free extent in words before this one
    uint32_t previous = kNone, next = kNone;
    std::vector<uint64_t> bits;  // 1: in use
  };

  struct Position {
    uint32_t segment = kNone;
    uint32_t extent = 0;
  };

  Position next_gap(uint16_t size_class);
  Position next_in_run(uint16_t size_class);
  uint32_t open_segment(uint16_t size_class);
  static uint16_t class_of(uint64_t bytes);
  static std::optional<uint16_t> tight_class_of(uint64_t bytes);
  static uint16_t class_at(uint64_t offset, uint64_t bytes);
  static uint64_t offset_in_segment(uint16_t size_class, uint64_t extent);
  static uint64_t class_bytes(uint16_t size_class);
  static uint32_t class_capacity(uint16_t size_class);
  void assign(uint32_t segment, uint16_t size_class);
  void list(uint32_t segment);
  void unlist(uint32_t segment);
  uint32_t take_free_segment();
  uint64_t allocate_large(uint64_t bytes);
  void set_backed(Segment& s, uint64_t bytes);
  void note_freed(uint32_t segment);
  static uint64_t used_end(const Segment& s);
  Hole hole_of(uint32_t segment) const;

  std::vector<Segment> segments_;
  std::vector<uint32_t> with_room_;  // by class: head of list
  std::vector<Position> runs_;       // by class: where its run goes on
  std::set<uint32_t> free_segments_;
  uint64_t used_bytes_ = 0;
  uint64_t backed_bytes_ = 0;
  uint32_t round_ = 1;
  bool allows_tight_ = false;
  std::set<uint32_t> shrunk_;  // segments that may have a hole to take
};

}  // namespace graft::storage
