#include "storage/page_batch.h"

#include <algorithm>

namespace graft::storage {

void PageBatch::fetch() {
  struct Descent {
    uint64_t slot;
    uint32_t depth;
    PageNo no;
  };
  std::ranges::sort(pages_);
  pages_.erase(std::unique(pages_.begin(), pages_.end()), pages_.end());
  std::vector<Descent> descents;
  for (const auto& [id, no] : std::exchange(pages_, {})) {
    const TableRoot* table = reader_.root_->find(id);
    if (table != nullptr && no >> (table->depth * kFanoutBits) == 0)
      descents.push_back({table->slot, table->depth, no});
  }
  while (!descents.empty()) {
    std::vector<uint64_t> slots;
    for (const Descent& at : descents) {
      if (!slot_in_file(at.slot) || (!slots.empty() && slots.back() == at.slot)) continue;
      slots.push_back(at.slot);
      if (at.depth == 0) ++stored_pages_;
    }
    reader_.file_->fetch(std::move(slots));
    std::erase_if(descents, [](const Descent& at) { return at.depth == 0 || at.slot == 0; });
    for (Descent& at : descents) {
      --at.depth;
      at.slot = reader_.file_->child(at.slot, (at.no >> (at.depth * kFanoutBits)) % kFanout);
    }
  }
}

}  // namespace graft::storage
