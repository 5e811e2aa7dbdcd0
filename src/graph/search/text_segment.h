#pragma once

// A segment's pages hold blocks of postings in order of term and id, and are their own dictionary: a term is found by
// binary search among the pages, and then within one.
//
//   blocks, each after its term (length as a varint, bytes) | where each begins: u16 x count | count:u64

#include <compare>
#include <string>
#include <string_view>
#include <vector>

#include "graph/search/packed_text.h"
#include "graph/search/posting_block.h"
#include "storage/store.h"

namespace graft::graph {

// A term with its first bytes cached as an integer, which decides most comparisons.
struct SortedTerm {
  SortedTerm() = default;
  // 8 bytes must be readable from the term's beginning.
  explicit SortedTerm(std::string_view padded) : text(padded) {
    std::memcpy(&head, text.data(), sizeof(head));
    if (text.size() < sizeof(head)) head &= (uint64_t{1} << (8 * text.size())) - 1;
    head = __builtin_bswap64(head);
  }
  bool operator<(const SortedTerm& o) const { return head != o.head ? head < o.head : text < o.text; }
  bool operator==(const SortedTerm& o) const {
    return head == o.head && text.size() == o.text.size() && (text.size() <= sizeof(head) || text == o.text);
  }

  uint64_t head = 0;
  std::string_view text;
};

// Iterates over the blocks of a segment. The iteration ends early at a damaged page.
class SegmentCursor {
 public:
  SegmentCursor(const FieldPages& pages, const TextSegment& segment) : pages_(&pages), segment_(&segment) {}

  // Moves to the first block that has a greater term, or that has this term and a posting with at least this id.
  void seek(std::string_view term, uint64_t id = 0);
  void go_to(uint32_t page, uint32_t block);
  void next() {
    if (++block_ < blocks_) read_block();
    else go_to(page_no_ + 1, 0);
  }
  void skip_term(const SortedTerm& term);  // does nothing unless the cursor is at this term
  // Moves past the blocks of the current term, and returns the number of their postings, including deleted postings.
  uint64_t count_term();
  bool valid() const { return page_.data() != nullptr; }

  const TextSegment& segment() const { return *segment_; }
  uint32_t page_number() const { return page_no_; }
  uint32_t block_number() const { return block_; }
  const SortedTerm& term() const { return term_; }
  const char* encoded() const { return term_.text.data() + term_.text.size(); }  // for PostingBlock

 private:
  void read_block();

  const FieldPages* pages_;
  const TextSegment* segment_;
  storage::PageView page_;
  uint32_t page_no_ = 0, block_ = 0, blocks_ = 0;
  SortedTerm term_;
};

// Appends pages to a segment. The builder does not copy a term or its positions, which must stay valid until the term
// ends.
class SegmentBuilder {
 public:
  SegmentBuilder(storage::Fork& fork, const FieldPages& pages, TextSegment* segment)
      : fork_(fork), pages_(pages), segment_(segment) {}

  void begin_term(std::string_view term) {
    end_block();
    term_ = term;
  }
  void add(const PackedPosting& posting) {
    block_.add(posting);
    if (block_.full()) end_block();
  }
  bool is_within_block() const { return !block_.empty(); }
  void add_block(std::string_view encoded);
  void finish();

 private:
  void end_block();
  char* begin_entry(size_t max_block_bytes);
  void end_entry(const char* end);
  void end_page();

  storage::Fork& fork_;
  const FieldPages& pages_;
  TextSegment* segment_;
  std::string_view term_;
  PostingBlockBuilder block_;
  std::string page_;  // only the first used_ bytes are filled
  size_t used_ = 0;
  std::vector<uint16_t> starts_;
};

}  // namespace graft::graph
