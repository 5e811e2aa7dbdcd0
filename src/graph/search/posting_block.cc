#include "graph/search/posting_block.h"

#include <algorithm>
#include <bit>
#include <span>

#include "base/check.h"
#include "graph/pages/layout.h"

namespace graft::graph {

namespace {

uint8_t width_of(uint64_t greatest) { return static_cast<uint8_t>(std::bit_width(greatest)); }

// Writes whole words, so up to 8 bytes beyond end().
class BitPacker {
 public:
  explicit BitPacker(char* to) : to_(to) {}

  template <class F>
  void column(std::span<const PackedPosting> postings, uint32_t width, const F& value_of) {
    if (width == 0) return;
    for (const PackedPosting& posting : postings) {
      word_ |= uint64_t{value_of(posting)} << used_;
      used_ += width;
      std::memcpy(to_, &word_, sizeof(word_));
      to_ += used_ / 8;
      word_ >>= used_ & ~7u;
      used_ %= 8;
    }
  }
  char* end() const { return to_ + (used_ > 0 ? 1 : 0); }

 private:
  char* to_;
  uint64_t word_ = 0;
  uint32_t used_ = 0;
};

}  // namespace

PostingBlock::PostingBlock(const char* encoded) : count_(static_cast<uint8_t>(*encoded)) {
  const char* at = encoded + 1;
  const auto next = [&] {
    uint64_t value;
    at = read_varint(at, &value);
    return value;
  };
  last_id_ = first_id_ = next();
  max_frequency_ = static_cast<uint32_t>(next());
  min_length_ = static_cast<uint32_t>(next());
  position_bytes_ = static_cast<uint32_t>(next());
  if (count_ > 1) {
    last_id_ += next();
    id_bits_ = width_of(last_id_ - first_id_);
    length_bits_ = static_cast<uint8_t>(*at++);
    size_bits_ = static_cast<uint8_t>(*at++);
  }
  frequency_bits_ = width_of(max_frequency_ - 1);
  columns_ = at;
}

char* PostingBlockBuilder::encode(char* to) {
  const std::span<const PackedPosting> postings = std::span(postings_).first(count_);
  const uint64_t first = postings.front().id, last = postings.back().id;
  GRAFT_CHECK(first <= last && last <= kMaxEntityId);
  uint32_t max_frequency = 0, min_length = UINT32_MAX, max_length = 0;
  size_t max_size = 0;
  for (const PackedPosting& p : postings) {
    max_frequency = std::max(max_frequency, p.frequency);
    min_length = std::min(min_length, p.length);
    max_length = std::max(max_length, p.length);
    max_size = std::max(max_size, p.positions.size());
  }
  const uint8_t length_bits = width_of(max_length - min_length), size_bits = count_ > 1 ? width_of(max_size - 1) : 0;
  *to++ = static_cast<char>(count_);
  to = write_varint(write_varint(to, first), max_frequency);
  to = write_varint(write_varint(to, min_length), position_bytes_);
  if (count_ > 1) {
    to = write_varint(to, last - first);
    *to++ = static_cast<char>(length_bits);
    *to++ = static_cast<char>(size_bits);
  }
  BitPacker packer(to);
  packer.column(postings, width_of(last - first), [&](const PackedPosting& p) { return p.id - first; });
  packer.column(postings, width_of(max_frequency - 1), [](const PackedPosting& p) { return p.frequency - 1; });
  packer.column(postings, length_bits, [&](const PackedPosting& p) { return p.length - min_length; });
  packer.column(postings, size_bits, [](const PackedPosting& p) { return p.positions.size() - 1; });
  to = packer.end();
  // Neighbours mostly have their positions side by side already.
  for (size_t i = 0; i < postings.size();) {
    const char *begin = postings[i].positions.data(), *end = begin;
    for (; i < postings.size() && postings[i].positions.data() == end; ++i) end += postings[i].positions.size();
    to = std::copy(begin, end, to);
  }
  count_ = 0;
  position_bytes_ = 0;
  return to;
}

}  // namespace graft::graph
