#include "graph/read/dense_ids.h"

#include <algorithm>

#include "base/check.h"
#include "graph/read/block_sequence.h"

namespace graft::graph {

// No gap fits between two used blocks that are less than kIdGap apart. So each run reaches from a used block to the
// last used block within that distance, which a binary search finds.
DenseIds::DenseIds(const GraphView& view, EntityKind entity) {
  const uint64_t limit = view.id_limit(entity);
  if (limit < kIdGap) {
    append(0, limit);
    return;
  }
  const BlockSequence blocks(view, entity == EntityKind::kNode ? LocalTable::kLabelBlocks : LocalTable::kTypeBlocks,
                             kNoToken, block_of(limit));
  for (uint64_t first = blocks.next(0); first != kNoBlock;) {
    uint64_t last = first;
    for (uint64_t end = first + block_of(kIdGap); last + 1 < end;) {
      const uint64_t middle = last + (end - last) / 2, used = blocks.next(middle);
      if (used < end) last = used;
      else end = middle;
    }
    append(first << kSlotBits, (last + 1 - first) << kSlotBits);
    first = blocks.next(last + 1);
  }
}

void DenseIds::append(uint64_t first_id, uint64_t size) {
  if (first_id == prefix_) prefix_ += size;
  else runs_.push_back({first_id, size_, size});
  size_ += size;
}

uint64_t DenseIds::id_in_runs(uint64_t position) const {
  GRAFT_CHECK(position >= prefix_ && position < size_);
  const Run& run = *std::prev(std::ranges::upper_bound(runs_, position, {}, &Run::first_position));
  return run.first_id + (position - run.first_position);
}

uint64_t DenseIds::positions_below(uint64_t id) const {
  uint64_t count = std::min(id, prefix_);
  for (const Run& run : runs_) count += std::min(run.size, id - std::min(id, run.first_id));
  return count;
}

}  // namespace graft::graph
