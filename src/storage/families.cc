#include "storage/families.h"

#include <algorithm>
#include <ranges>

#include "storage/version_set.h"

namespace graft::storage {

Families::Families(std::vector<Member> members) : by_root_(std::move(members)) {
  std::ranges::sort(by_root_, {}, &Member::root);
  by_family_ = by_root_;
  std::ranges::sort(by_family_, {}, [](const Member& member) { return std::pair(member.family, member.root); });
}

const Families::Member* Families::find(RootNo root) const {
  const auto found = std::ranges::lower_bound(by_root_, root, {}, &Member::root);
  return found != by_root_.end() && found->root == root ? &*found : nullptr;
}

VersionNo Families::floor_of(RootNo root) const {
  const Member* member = find(root);
  return member == nullptr ? 0 : member->floor;
}

std::span<const Families::Member> Families::family_of(RootNo root) const {
  const Member* member = find(root);
  if (member == nullptr) return {};
  return std::ranges::equal_range(by_family_, member->family, {}, &Member::family);
}

bool Families::are_joined(RootNo a, RootNo b, VersionNo floor) const {
  return floor_of(a) == floor && floor_of(b) == floor && find(a)->family == find(b)->family;
}

Families Families::joined(RootNo a, RootNo b, VersionNo floor) const {
  const Member *of_a = find(a), *of_b = find(b);
  const RootNo unused = by_family_.empty() ? 0 : by_family_.back().family + 1;
  const RootNo family = of_a != nullptr ? of_a->family : of_b != nullptr ? of_b->family : unused;
  std::vector<Member> members = {{a, family, floor}, {b, family, floor}};
  for (Member member : by_root_) {
    if (of_b != nullptr && member.family == of_b->family) member.family = family;
    if (member.root != a && member.root != b) members.push_back(member);
  }
  return Families(std::move(members));
}

uint64_t slot_at(const FileMap& file, const Root& root, const Place& place) {
  const TableRoot* table = root.find(place.table);
  if (table == nullptr || place.level > table->depth || place.first >> (table->depth * kFanoutBits) != 0) return 0;
  uint64_t slot = table->slot;
  for (uint32_t level = table->depth; level != place.level; --level)
    slot = file.child(slot, (place.first >> ((level - 1) * kFanoutBits)) & (kFanout - 1));
  return slot;
}

std::optional<RootNo> other_holder(const FileMap& file, const Version& version, RootNo root, const Place& place,
                                   uint64_t slot, RootNo end) {
  const uint64_t extent = extent_of(slot);
  // Search from the highest root down, because a root usually shares most with the root created just before it.
  for (const Families::Member& member : std::views::reverse(version.family_of(root))) {
    if (member.root >= end || member.root == root) continue;
    const uint64_t theirs = slot_at(file, version.root_of(member.root), place);
    if (theirs != 0 && (theirs == slot || theirs == extent || extent_of(theirs) == slot)) return member.root;
  }
  return std::nullopt;
}

}  // namespace graft::storage
