#pragma once

// The pages of a full-text index with packed postings. Each field (a property of the index) is an index by itself.
//
// Every text that is added gets the next serial number, and a page in the tail (text_tail.h). A full tail is inverted
// into a segment (text_segment.h), which never changes. A segment covers a range of serial numbers, and neighbouring
// segments are merged a step at a time (segment_merge.h). The document pages hold the serial number of each entity's
// present text. So a posting counts only while that number is in its segment's range: a deletion clears the number, and
// a merge leaves the posting out.
//
// Page 0 is a TreeHeader without a tree, which holds the state sum of the texts. The division of texts among segments
// depends on a member's rollbacks, so it may differ between members. Search results do not depend on that division.

#include <cstdint>
#include <cstring>
#include <vector>

#include "graph/search/fulltext.h"
#include "storage/page_map.h"

namespace graft::graph {

inline constexpr uint32_t kTailPages = 512;

// Sizes and work are measured in words. The size of a text is its number of words plus one.
struct PackedTextLimits {
  uint64_t tail_size = 16'384;   // every search reads the whole tail
  uint64_t merge_step = 65'536;  // the least work that is done at once: some milliseconds
  size_t page_bytes = 8192;
};
// Only tests change the limits, to get many segments from little text.
inline PackedTextLimits packed_text_limits;

struct TextSegment {
  enum class State : uint32_t {
    kIdle,
    kMergeInput,   // being merged, and still searched
    kMergeOutput,  // not searched yet; its inputs are the segments within its range
    kGarbage,      // has pages left to erase
  };
  struct Place {
    uint32_t page = 0, block = 0, posting = 0;
  };

  bool covers(uint64_t serial) const { return serial >= first_serial && serial < end_serial; }
  bool is_searched() const { return state == State::kIdle || state == State::kMergeInput; }
  uint64_t live_size() const { return size - deleted; }

  uint64_t first_serial = 0, end_serial = 0;
  // The total size of the segment's original texts, and of the texts that have been deleted since.
  uint64_t size = 0, deleted = 0;
  State state = State::kIdle;
  uint32_t slot = 0;  // determines the page numbers of the segment
  uint32_t pages = 0;
  Place merged;  // for kMergeInput: the position at which the merge resumes
};
static_assert(sizeof(TextSegment) == 56);

// The manifest page: the head, then the segments in order of their ranges, a merge's output after its inputs.
struct TextManifest {
  struct Head {
    FulltextStatistics statistics;
    uint64_t tail_serial = 1, next_serial = 1;  // the tail's range
    uint64_t tail_size = 0;
    uint64_t end_id = 0;  // greater than the id of every entity that ever had a text
    uint64_t credit = 0;  // merge work that writes have paid for
  };
  Head head;
  std::vector<TextSegment> segments;
};

struct DocumentPage {
  static constexpr uint32_t kEntities = 64;
  uint64_t serials[kEntities];  // 0: no text
  uint32_t lengths[kEntities];
};

// Computes the page numbers of one field. The pages that a small write changes have low numbers, so that they share
// nodes of the page map.
struct FieldPages {
  static constexpr uint32_t kSegmentPageBits = 27;

  storage::PageNo manifest() const { return even(0); }
  storage::PageNo tail(uint64_t i) const { return even(1 + i); }
  storage::PageNo documents(uint64_t id) const { return even(1 + kTailPages + id / DocumentPage::kEntities); }
  storage::PageNo segment(uint32_t slot, uint32_t page) const {
    return first_page + 2 * ((1 + uint64_t{slot} * fields + field) << kSegmentPageBits | page) + 1;
  }

  storage::PageView read(storage::PageNo no) const { return reader.page(table, no); }
  // Returns the page that covers `id`, or null if no entity on that page has a text.
  const DocumentPage* read_documents(uint64_t id) const {
    return reinterpret_cast<const DocumentPage*>(read(documents(id)).data());
  }
  TextManifest read_manifest() const;

  storage::PageReader reader;
  storage::TableId table = 0;
  uint8_t field = 0, fields = 1;
  storage::PageNo first_page = 0;  // above 0 where the table also holds a tree

 private:
  storage::PageNo even(uint64_t n) const { return first_page + 2 * (1 + n * fields + field); }
};

inline TextManifest FieldPages::read_manifest() const {
  TextManifest out;
  const storage::PageView page = read(manifest());
  if (page.data() == nullptr) return out;
  std::memcpy(&out.head, page.data(), sizeof(out.head));
  const auto* segments = reinterpret_cast<const TextSegment*>(page.data() + sizeof(out.head));
  const size_t count = (page.size() - sizeof(out.head)) / sizeof(TextSegment);
  out.segments.assign(segments, segments + count);
  return out;
}

// Tests whether a posting belongs to a text that still exists. Adding or removing a text invalidates this object.
class LivePostings {
 public:
  explicit LivePostings(const FieldPages& pages) : pages_(pages) {}

  bool has(const TextSegment& segment, uint64_t id) {
    if (segment.deleted == 0) return true;
    if (cache_.empty()) cache_.resize(kCachedPages);
    const uint64_t number = id / DocumentPage::kEntities;
    Cached& cached = cache_[number % kCachedPages];
    if (cached.number != number) cached = {number, pages_.read_documents(id)};
    return cached.page != nullptr && segment.covers(cached.page->serials[id % DocumentPage::kEntities]);
  }

 private:
  static constexpr size_t kCachedPages = 1024;
  struct Cached {
    uint64_t number = kNoId;
    const DocumentPage* page = nullptr;
  };

  FieldPages pages_;
  std::vector<Cached> cache_;
};

}  // namespace graft::graph
