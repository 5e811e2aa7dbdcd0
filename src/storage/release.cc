#include "storage/release.h"

#include "base/check.h"
#include "storage/page_heap.h"

namespace graft::storage {

size_t CleanPageReleaser::clean_children(uint64_t node) {
  const auto* children = reinterpret_cast<const uint64_t*>(PageHeader::of(node)->bytes());
  size_t n = 0;
  for (uint32_t i = 0; i < stored_slots(node); ++i) n += extent_of(children[i]) != 0;
  return n;
}

void CleanPageReleaser::find(TableId table, uint64_t slot, uint32_t depth, PageNo first, size_t max_pages) {
  if (slot == 0 || slot_in_file(slot) || full_) return;
  if (depth > 1) {
    const auto* children = reinterpret_cast<const uint64_t*>(PageHeader::of(slot)->bytes());
    uint32_t shift = (depth - 1) * kFanoutBits;
    PageNo from = cursor_.table == table && cursor_.page > first ? (cursor_.page - first) >> shift : 0;
    for (PageNo i = from; i < stored_slots(slot); ++i)
      find(table, children[i], depth - 1, first + (i << shift), max_pages);
    return;
  }
  if (cursor_.table == table && first < cursor_.page) return;
  if (found_ >= max_pages || looked_ >= kLookFactor * max_pages) {
    full_ = true;
    cursor_ = {cursor_.root, table, first};
    return;
  }
  looked_ += depth == 0 ? 1 : stored_slots(slot);
  size_t n = depth == 0 ? extent_of(slot) != 0 : clean_children(slot);
  if (n == 0 && (depth == 0 || extent_of(slot) == 0)) return;
  found_ += n + (depth == 1 && extent_of(slot) != 0);
  leaves_.push_back({table, first, depth});
}

void CleanPageReleaser::switch_leaf(const Place& leaf) {
  uint64_t* slot = fork_.slot_for_write(leaf.table, leaf.first, leaf.level);
  uint64_t whole = extent_of(*slot);
  if (leaf.level == 1) {
    uint64_t* children =
        whole != 0 ? reinterpret_cast<uint64_t*>(PageHeader::of(*slot)->bytes()) : fork_.own_node(slot, leaf);
    for (uint32_t i = 0; i < stored_slots(*slot); ++i) {
      uint64_t extent = extent_of(children[i]);
      if (extent == 0) {
        GRAFT_CHECK(whole == 0 || children[i] == 0 || slot_in_file(children[i]));  // F3
        continue;
      }
      fork_.retire(children[i], child_of(leaf, i), true);
      if (whole == 0) children[i] = extent;
    }
  }
  if (whole != 0) {
    fork_.retire(*slot, leaf, true);
    *slot = whole;
  }
}

void CleanPageReleaser::release_root(size_t max_pages) {
  for (const TableRoot& t : fork_.version_->root_of(cursor_.root).list()) {
    if (t.id >= cursor_.table) find(t.id, t.slot, t.depth, 0, max_pages);
    if (full_) break;
  }
  if (!leaves_.empty()) fork_.select(cursor_.root);
  for (const Place& leaf : leaves_) switch_leaf(leaf);
  leaves_.clear();
}

size_t CleanPageReleaser::run(size_t max_pages, std::set<RootNo>* others) {
  for (;;) {
    release_root(max_pages);
    if (full_) return found_;
    others->erase(cursor_.root);
    cursor_ = {.root = others->empty() ? 0 : *others->begin()};
    if (others->empty()) return found_;
  }
}

}  // namespace graft::storage
