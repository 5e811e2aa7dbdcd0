#include "storage/compaction.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace graft::storage {
namespace {

// The lane is blocked while a slice is moved, so slices are small. A page's cost includes one map node, which moving
// the page may copy.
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
  file_.fetch(std::exchange(unread_, {}));
  if (!found_.empty()) return kMovePages;
  return cursor_ ? kMore : kDone;
}

void Compaction::search(const Version& version) {
  work_bytes_ = 0;
  const RootNo from = cursor_.value_or(Found{}).root;
  bool at_end = from != 0 || search_root(version, 0);
  if (at_end)
    version.others.for_each(from, [&](RootNo number, const Root&) { return at_end = search_root(version, number); });
  if (at_end) cursor_.reset();
}

bool Compaction::search_root(const Version& version, RootNo number) {
  return std::ranges::all_of(version.root_of(number).list(), [&](const TableRoot& t) {
    return search_tree(version, number, t.slot, {t.id, 0, t.depth});
  });
}

bool Compaction::search_tree(const Version& version, RootNo root, uint64_t slot, const Place& place) {
  if (slot == 0) return true;
  if (cursor_ && std::tuple(root, place.table, last_page_of(place)) <
                     std::tuple(cursor_->root, cursor_->place.table, cursor_->place.first))
    return true;
  if (work_bytes_ >= kSliceBytes) {
    cursor_ = {root, place};
    return false;
  }
  const uint64_t relatives = version.family_of(root).size();
  work_bytes_ += kBytesOfALook + relatives;
  // Skip a subtree that was already searched in a lower-numbered root.
  if (other_holder(file_, version, root, place, slot, root)) return true;
  if (must_move(slot)) {
    if (slot_in_file(slot)) unread_.push_back(slot);
    work_bytes_ += slot_length_field(slot) + kNodeBytes + relatives * relatives * kBytesOfALook / 16;
    found_.push_back({root, place});
  }
  for (uint64_t i = 0; place.level != 0 && i < stored_slots(slot); ++i) {
    if (!search_tree(version, root, file_.child(slot, i), child_of(place, i))) return false;
  }
  return true;
}

bool Compaction::must_move(uint64_t slot) const {
  const uint64_t extent = any_extent_of(slot);
  return extent != 0 && file_.is_vacated(extent);
}

// If a lower-numbered root shared the page, that root has already moved it. Links to the largest subtree around the
// page that the two roots shared, and returns true.
bool Compaction::follow_relative(Fork& fork, const Place& place) {
  const Version& before = *fork.base_.version_;
  const Root& root = before.root_of(fork.root());
  for (uint32_t level = root.find(place.table)->depth + 1; level-- > place.level;) {
    const Place range = above(place, level);
    const uint64_t slot = slot_at(*fork.file_, root, range);
    if (const auto holder = other_holder(*fork.file_, before, fork.root(), range, slot, fork.root())) {
      fork.link(*holder, range);
      return true;
    }
  }
  return false;
}

// The head may differ from the version that was searched, so each place is looked up again.
bool Compaction::move(Fork& fork) {
  std::map<RootNo, std::vector<Place>> places;
  for (const Found& found : std::exchange(found_, {})) {
    const auto family = fork.version_->family_of(found.root);
    if (family.empty()) places[found.root].push_back(found.place);
    for (const Families::Member& member : family) places[member.root].push_back(found.place);
  }
  bool moved = false;
  for (const auto& [root, own] : places) {
    for (const Place& place : own) {
      if (!must_move(slot_at(file_, fork.version_->root_of(root), place))) continue;
      moved = true;
      fork.select(root);
      if (follow_relative(fork, place)) continue;
      if (place.level == 0) fork.edit(place.table, place.first);
      else fork.own_node(fork.slot_for_write(place.table, place.first, place.level), place);
    }
  }
  return moved;
}

}  // namespace graft::storage
