#include "graph/search/text_segment.h"

#include <algorithm>

#include "base/check.h"

namespace graft::graph {

namespace {

using BlockCount = uint64_t;
static_assert(sizeof(BlockCount) >= kBlockPadding);

uint32_t blocks_in(storage::PageView page) {
  BlockCount count;
  std::memcpy(&count, page.data() + page.size() - sizeof(count), sizeof(count));
  return static_cast<uint32_t>(count);
}

std::string_view term_at(storage::PageView page, size_t start) {
  uint64_t size;
  const char* text = read_varint(&page[start], &size);
  return {text, size};
}

uint16_t start_of_block(storage::PageView page, uint32_t blocks, uint32_t i) {
  uint16_t start;
  std::memcpy(&start, page.data() + page.size() - sizeof(BlockCount) - (blocks - i) * sizeof(start), sizeof(start));
  return start;
}

std::string_view term_of_block(storage::PageView page, uint32_t blocks, uint32_t i) {
  return term_at(page, start_of_block(page, blocks, i));
}

// Binary search: counts the numbers below `end` that satisfy the predicate. Those numbers must come first.
template <class F>
uint32_t count_leading(uint32_t end, const F& holds) {
  uint32_t low = 0;
  while (low < end) {
    const uint32_t middle = (low + end) / 2;
    if (holds(middle)) low = middle + 1;
    else end = middle;
  }
  return low;
}

}  // namespace

void SegmentCursor::seek(std::string_view term, uint64_t id) {
  const auto is_before = [&](std::string_view stored) {
    const int order = stored.compare(term);
    return order < 0 || (order == 0 && id > 0 && PostingBlock(stored.data() + stored.size()).last_id() < id);
  };
  const uint32_t earlier_pages = count_leading(segment_->pages, [&](uint32_t no) {
    const storage::PageView page = pages_->read(pages_->segment(segment_->slot, no));
    return page.data() != nullptr && is_before(term_at(page, 0));
  });
  go_to(std::max(earlier_pages, 1u) - 1, 0);
  if (!valid()) return;
  block_ = count_leading(blocks_, [&](uint32_t i) { return is_before(term_of_block(page_, blocks_, i)); });
  if (block_ < blocks_) read_block();
  else go_to(page_no_ + 1, 0);
}

void SegmentCursor::skip_term(const SortedTerm& term) {
  const uint32_t last_read = page_no_ + 1;
  while (valid() && term_ == term) {
    if (page_no_ > last_read) return seek(std::string(term.text) + '\0');
    next();
  }
}

uint64_t SegmentCursor::count_term() {
  uint64_t postings = 0;
  for (const SortedTerm term = term_; valid() && term_ == term; next()) {
    postings += PostingBlock::count_of(encoded());
    // A common term fills whole pages. Without a comparison for each block, the loop's cache misses overlap.
    if (SortedTerm(term_of_block(page_, blocks_, blocks_ - 1)) == term) {
      const char* const after_term = encoded() - start_of_block(page_, blocks_, block_);
      for (uint32_t i = block_ + 1; i < blocks_; ++i)
        postings += PostingBlock::count_of(after_term + start_of_block(page_, blocks_, i));
      block_ = blocks_ - 1;
    }
  }
  return postings;
}

void SegmentCursor::go_to(uint32_t page, uint32_t block) {
  page_no_ = page;
  block_ = block;
  page_ = page < segment_->pages ? pages_->read(pages_->segment(segment_->slot, page)) : storage::PageView();
  if (!valid()) return;
  blocks_ = blocks_in(page_);
  read_block();
}

void SegmentCursor::read_block() { term_ = SortedTerm(term_of_block(page_, blocks_, block_)); }

void SegmentBuilder::add_block(std::string_view encoded) {
  end_block();
  end_entry(std::ranges::copy(encoded, begin_entry(encoded.size())).out);
}

void SegmentBuilder::finish() {
  end_block();
  if (used_ > 0) end_page();
}

void SegmentBuilder::end_block() {
  if (!block_.empty()) end_entry(block_.encode(begin_entry(block_.max_bytes())));
}

char* SegmentBuilder::begin_entry(size_t max_block_bytes) {
  constexpr size_t kMaxVarintBytes = 10;
  const size_t needed = used_ + kMaxVarintBytes + term_.size() + max_block_bytes + kBlockPadding;
  if (needed > page_.size()) page_.resize(needed + packed_text_limits.page_bytes);
  GRAFT_CHECK(used_ <= UINT16_MAX);
  starts_.push_back(static_cast<uint16_t>(used_));
  return std::ranges::copy(term_, write_varint(page_.data() + used_, term_.size())).out;
}

void SegmentBuilder::end_entry(const char* end) {
  used_ = static_cast<size_t>(end - page_.data());
  if (used_ + starts_.size() * sizeof(uint16_t) >= packed_text_limits.page_bytes) end_page();
}

void SegmentBuilder::end_page() {
  GRAFT_CHECK(segment_->pages >> FieldPages::kSegmentPageBits == 0);
  const BlockCount count = starts_.size();
  const size_t start_bytes = starts_.size() * sizeof(uint16_t);
  char* to =
      fork_.put(pages_.table, pages_.segment(segment_->slot, segment_->pages++), used_ + start_bytes + sizeof(count));
  std::memcpy(to, page_.data(), used_);
  std::memcpy(to + used_, starts_.data(), start_bytes);
  std::memcpy(to + used_ + start_bytes, &count, sizeof(count));
  used_ = 0;
  starts_.clear();
}

}  // namespace graft::graph
