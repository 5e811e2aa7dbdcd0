// Links pages between roots, and finds the pages that roots share.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/size_cache.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {
namespace {

struct PartWalk {
  const FileMap& file;
  const Version& version;
  RootNo root;
  PageNo from;
  const std::function<bool(PageNo, uint64_t slot)>& page;
  const std::function<bool(PageNo, const Link&)>& link;

  bool visit(uint64_t slot, const Place& place) const {
    if (slot == 0 || last_page_of(place) < from) return true;
    if (place.first >= from) {
      if (const auto holder = other_holder(file, version, root, place, slot, root))
        return link(place.first, {*holder, place.level});
    }
    if (place.level == 0) return page(place.first, slot);
    for (uint64_t i = 0; i < stored_slots(slot); ++i) {
      if (!visit(file.child(slot, i), child_of(place, i))) return false;
    }
    return true;
  }
};

uint64_t exclusive_disk_bytes(const FileMap& file, const Version& version, RootNo root, uint64_t slot,
                              const Place& place) {
  if (slot == 0 || other_holder(file, version, root, place, slot, ~RootNo{0})) return 0;
  const uint64_t written_node = place.level != 0 ? extent_of(slot) : 0;  // may be shorter than the node in memory
  uint64_t bytes = disk_bytes_for(file.length(written_node != 0 ? written_node : slot));
  for (uint64_t i = 0; place.level != 0 && i < stored_slots(slot); ++i)
    bytes += exclusive_disk_bytes(file, version, root, file.child(slot, i), child_of(place, i));
  return bytes;
}

}  // namespace

std::vector<RootNo> VersionRef::family() const {
  std::vector<RootNo> roots;
  for (const Families::Member& member : version_->family_of(root_)) roots.push_back(member.root);
  return roots;
}

uint64_t VersionRef::exclusive_bytes() const {
  uint64_t bytes = 0;
  for (const TableRoot& t : version_->root_of(root_).list())
    bytes += exclusive_disk_bytes(*file_, *version_, root_, t.slot, {t.id, 0, t.depth});
  return bytes;
}

void VersionRef::for_each_part(TableId table, PageNo from, const std::function<bool(PageNo, PageView)>& page,
                               const std::function<bool(PageNo, const Link&)>& link) const {
  const TableRoot* t = version_->root_of(root_).find(table);
  if (t == nullptr || version_->family_of(root_).empty()) return reader().for_each_page(table, from, page);
  const std::function read = [&](PageNo no, uint64_t slot) {
    const PageView view = file_->view_in_table(slot, t->slot, t->depth * kFanoutBits, no);
    return view.data() == nullptr || page(no, view);  // damaged pages read as absent
  };
  PartWalk{*file_, *version_, root_, from, read, link}.visit(t->slot, {table, 0, t->depth});
}

void Fork::join(RootNo other) {
  GRAFT_CHECK(other != selected_);
  static const Families kNone;
  const Families& families = version_->families != nullptr ? *version_->families : kNone;
  floor_ = version_->number;
  if (!families.are_joined(other, selected_, floor_))
    version_->families = std::make_shared<const Families>(families.joined(other, selected_, floor_));
}

void Fork::link(RootNo source, const Place& range) {
  GRAFT_CHECK(is_valid(range));
  const TableRoot* theirs = version_->root_of(source).find(range.table);
  if (theirs == nullptr) return;
  // A map that is too shallow for the range has all of its pages at the start of it.
  const Place place{range.table, range.first, std::min(range.level, theirs->depth)};
  const uint64_t linked = slot_at(*file_, version_->root_of(source), place);
  if (linked == 0) return;
  join(source);
  // Freeze the fork's own pages, which may now be shared. A subtree can contain such pages only if the fork owns its
  // top node. frozen_ must increase, because a page in scratch memory has as its index the value of frozen_ at its
  // creation.
  if (owns(linked)) frozen_ = std::max<size_t>(version_->made.size(), frozen_ + 1);
  if (slot_at(*file_, *root_, place) == linked) return;
  retire_tree(std::exchange(*slot_for_write(place.table, place.first, place.level), linked), place);
}

void Fork::exchange_table(RootNo other, TableId table) {
  join(other);  // the exchanged tables may contain pages that are shared with a third root
  Root& theirs = other == 0 ? version_->root : version_->others.for_write(other, version_->number);
  std::swap(root_->for_write(table, version_->number, &bytes_copied_),
            theirs.for_write(table, version_->number, &bytes_copied_));
  for (Root* root : {root_, &theirs}) {
    if (root->find(table)->slot == 0) root->erase(table, version_->number, &bytes_copied_);
  }
}

}  // namespace graft::storage
