#pragma once

// The start and end nodes of a block of relationships. The block's page says which form its page of ends has.
//
//   narrow, wide:  per slot start, end: 4 + 4 bytes, or 8 + 8; up to the last slot that was used
//   packed:        8 unused bytes | PackedWords x 1024: start - its base, then end - its base in the low bits
//   ranked:        EndsRanks | such words, only for the slots that were live when it was packed
//
// The bases and widths follow the RelationshipBlock, which a reader has anyway: so the ends cost one cache miss.

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

struct EndsPacking {
  NodeId start_base = 0, end_base = 0;
  uint32_t width = 0, end_width = 0;
};

struct EndsRanks {
  LiveBitmap stored;
  uint16_t before[kSlotsPerBlock / 64] = {};  // the stored slots in earlier words of the bitmap
};

inline constexpr size_t kPackedEndsOffset = 8;

struct NodePair {
  NodeId start, end;
};

class Ends {
 public:
  // `block` must refer into its page, where the EndsPacking follows. Both pages must exist.
  Ends(const RelationshipBlock& block, storage::PageView page) : page_(page.data()), form_(block.ends) {
    if (packed()) packing_ = *reinterpret_cast<const EndsPacking*>(&block + 1);
  }

  bool packed() const { return form_ == EndsForm::kPacked || form_ == EndsForm::kRanked; }
  // The slot must be live.
  NodePair operator[](uint32_t slot) const {
    if (form_ == EndsForm::kPacked) return split(words()[slot]);
    if (form_ == EndsForm::kNarrow) return plain<uint32_t>(slot);
    if (form_ == EndsForm::kWide) return plain<uint64_t>(slot);
    const auto* ranks = reinterpret_cast<const EndsRanks*>(page_);
    const uint32_t rank = ranks->before[slot / 64] + bits_below(ranks->stored.words[slot / 64], slot % 64);
    return split(PackedWords(ranks + 1, packing_.width)[rank]);
  }

  // Lets a scan read the packed words directly. The page must have the form kPacked.
  PackedWords words() const { return {page_ + kPackedEndsOffset, packing_.width}; }
  NodePair split(uint64_t word) const {
    return {packing_.start_base + (word >> packing_.end_width),
            packing_.end_base + (word & ((uint64_t{1} << packing_.end_width) - 1))};
  }

 private:
  template <class Id>
  NodePair plain(size_t slot) const {
    const auto* ids = reinterpret_cast<const Id*>(page_);
    return {ids[2 * slot], ids[2 * slot + 1]};
  }

  const char* page_;
  EndsForm form_;
  EndsPacking packing_;
};

// Stores the ends of a slot that is not live yet, in a plain form. *block: in the fork's own page. True: the block has
// been filled, now or earlier, so its ends are worth packing.
bool write_ends(storage::Fork& fork, uint32_t generation, RelationshipBlock* block, RelationshipId id, NodePair nodes);

// Keeps only the ends of the live slots, if the block has been filled and that makes its page shorter.
void pack_ends(storage::Fork& fork, uint32_t generation, uint64_t block_number);

}  // namespace graft::graph
