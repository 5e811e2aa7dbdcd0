#include "storage/compaction.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace graft::storage {
namespace {

// A slice is moved while the lane waits. Each page counts with at least the map node that it may cause to be copied.
constexpr uint64_t kSliceBytes = 2 << 20;
constexpr uint64_t kBytesOfALook = 64;

}  // namespace

Result<Store::Compacted> Compaction::step(const Version& version) {
  using enum Store::Compacted;
  GRAFT_TRY(file_.health());
  if (!found_.empty()) return kMovePages;
  if (!file_.rebuilt()) return kDone;
  GRAFT_TRY_ASSIGN(const bool more_holes, file_.punch_holes());
  if (more_holes) return kMore;
  if (!cursor_ && !file_.choose_vacated()) return kDone;
  search(version);
  if (!found_.empty()) return kMovePages;
  return cursor_ ? kMore : kDone;
}

void Compaction::search(const Version& version) {
  work_bytes_ = 0;
  const RootNo from = cursor_.value_or(Place{}).root;
  bool at_end = from != 0 || search_root(0, version.root);
  if (at_end)
    version.others.for_each(from, [&](RootNo number, const Root& root) { return at_end = search_root(number, root); });
  if (at_end) cursor_.reset();
}

bool Compaction::search_root(RootNo number, const Root& root) {
  return std::ranges::all_of(root.list(), [&](const TableRoot& t) {
    return search_tree(t.slot, {.root = number, .table = t.id, .level = t.depth});
  });
}

bool Compaction::search_tree(uint64_t slot, const Place& place) {
  if (slot == 0) return true;
  const PageNo last = place.first + ((PageNo{1} << (place.level * kFanoutBits)) - 1);
  if (cursor_ && std::tie(place.root, place.table, last) < std::tie(cursor_->root, cursor_->table, cursor_->first))
    return true;
  if (work_bytes_ >= kSliceBytes) {
    cursor_ = place;
    return false;
  }
  work_bytes_ += kBytesOfALook;
  if (must_move(slot)) {
    work_bytes_ += file_.view(slot).size() + kNodeBytes;
    found_.push_back(place);
  }
  for (uint64_t i = 0; place.level != 0 && i < stored_slots(slot); ++i) {
    const uint32_t level = place.level - 1;
    if (!search_tree(file_.child(slot, i),
                     {place.root, place.table, place.first + (i << (level * kFanoutBits)), level}))
      return false;
  }
  return true;
}

bool Compaction::must_move(uint64_t slot) const {
  const uint64_t extent = any_extent_of(slot);
  return extent != 0 && file_.is_vacated(extent);
}

// The head may differ from the version that was searched, so each place is looked up again.
bool Compaction::move(Fork& fork) {
  bool moved = false;
  for (const Place& place : std::exchange(found_, {})) {
    if (!must_move(fork.slot_of(fork.version_->root_of(place.root), place.table, place.first, place.level))) continue;
    fork.select(place.root);
    if (place.level == 0) fork.edit(place.table, place.first);
    else fork.own_node(fork.slot_for_write(place.table, place.first, place.level));
    moved = true;
  }
  return moved;
}

}  // namespace graft::storage
