// Samples of entities, for the planner: some blocks, and some entities of each (two-stage stratified sampling).

#include <algorithm>
#include <bit>

#include "graph/read/block_sequence.h"
#include "graph/read/dense_ids.h"
#include "graph/read/unrecorded_counts.h"
#include "graph/read/view.h"

namespace graft::graph {
namespace {

// Each block of a sample may cost a read from the disk for each property.
constexpr double kSampledPerBlock = 8;

// Calls visit for one number of each `stride` below `end`, in ascending order. Its place within the stride varies, so
// that data with a period is not met at the same point each time.
template <class Visit>
void each_stratum(uint64_t end, double stride, uint64_t salt, const Visit& visit) {
  uint64_t next = 0;
  for (uint64_t i = 0;; ++i) {
    uint64_t x = (salt * 0x10001 + i + 1) * 0x9E3779B97F4A7C15u;
    x = (x ^ x >> 31) * 0xBF58476D1CE4E5B9u;
    const double jitter = static_cast<double>((x ^ x >> 29) & 0xFFFF) / 0x10000;
    const auto at = std::max(next, static_cast<uint64_t>((static_cast<double>(i) + jitter) * std::max(stride, 1.0)));
    if (at >= end) return;
    visit(at);
    next = at + 1;
  }
}

// The blocks of a label or type by rank, or all blocks that were ever begun.
class RankedBlocks {
 public:
  RankedBlocks(const GraphView& view, bool nodes, uint32_t token) : all_(token == kNoToken) {
    if (all_) {
      ids_ = DenseIds(view, nodes ? EntityKind::kNode : EntityKind::kRelationship);
      size_ = block_of(ids_.size());
      return;
    }
    const uint64_t first = block_bitmap_page(token, 0), limit = block_bitmap_page(token + 1, 0);
    const auto table = table_of(view.meta().generation, nodes ? LocalTable::kLabelBlocks : LocalTable::kTypeBlocks);
    view.reader().for_each_page(table, first, [&](storage::PageNo at, storage::PageView page) {
      if (at >= limit) return false;
      const auto* words = reinterpret_cast<const uint64_t*>(page.data());
      for (uint64_t i = 0; i < kBlockBitmapBytes / 8; ++i) {
        if (words[i] == 0) continue;
        words_.push_back({size_, ((at - first) << kBlockBitmapBits) + i * 64, words[i]});
        size_ += static_cast<uint64_t>(std::popcount(words[i]));
      }
      return true;
    });
  }

  uint64_t size() const { return size_; }
  uint64_t operator[](uint64_t rank) const {
    if (all_) return block_of(ids_.id_at(rank << kSlotBits));
    const Word& word = *std::prev(std::ranges::upper_bound(words_, rank, {}, &Word::rank));
    uint64_t bits = word.bits;
    for (uint64_t i = word.rank; i < rank; ++i) bits &= bits - 1;
    return word.block + static_cast<uint64_t>(std::countr_zero(bits));
  }

 private:
  struct Word {
    uint64_t rank, block, bits;  // the rank of its lowest set bit, the block of its bit 0
  };
  bool all_;
  DenseIds ids_;
  uint64_t size_ = 0;
  std::vector<Word> words_;
};

}  // namespace

GraphView GraphView::unrecorded() const {
  GraphView out = everything();
  out.read_set_ = nullptr;
  out.recorded_catalog_ = nullptr;
  return out.restricted(access());
}

std::vector<uint64_t> GraphView::sample(EntityKind entity, uint32_t token, size_t wanted) const {
  const bool nodes = entity == EntityKind::kNode, any = token == kNoToken;
  const GraphView& all = everything();
  const uint64_t count = UnrecordedCounts(*this).entities(entity, token);
  std::vector<uint64_t> out;
  if (count == 0 || wanted == 0) return out;
  const GraphView seen = unrecorded();
  const RankedBlocks blocks(all, nodes, token);
  const double stride = static_cast<double>(count) / static_cast<double>(wanted);
  const double per_block = static_cast<double>(count) / static_cast<double>(std::max<uint64_t>(blocks.size(), 1));
  const double block_stride = std::max(1.0, stride * std::min(1.0, kSampledPerBlock / per_block));
  each_stratum(blocks.size(), block_stride, 0, [&](uint64_t rank) {
    const uint64_t block = blocks[rank];
    each_stratum(kSlotsPerBlock, stride / block_stride, block + 1, [&](uint64_t slot) {
      const uint64_t id = block << kSlotBits | slot;  // all relationships of a block have the same type
      if (!nodes ? seen.relationship_exists(id) : any ? seen.node_exists(id) : seen.has_label(id, token))
        out.push_back(id);
    });
  });
  return out;
}

}  // namespace graft::graph
