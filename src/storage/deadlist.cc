#include "storage/deadlist.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/check.h"

namespace graft::storage {

Deadlist::Deadlist(const FileMap& file, Version& version)
    : file_(file),
      version_(version),
      families_(std::move(version.families_of_given_up)),
      stack_(std::exchange(version.given_up, {})) {
  GRAFT_CHECK(families_ != nullptr);
  std::ranges::partition(stack_, &GivenUp::with_tree);
}

bool Deadlist::step(size_t* budget, std::vector<Retired>* unheld) {
  for (; !stack_.empty() && *budget != 0; --*budget) {
    const GivenUp item = stack_.back();
    stack_.pop_back();
    judge(item, unheld);
  }
  return stack_.empty();
}

// Also checks the root that dropped the page, because that root may only have switched from the heap copy to the
// extent.
Deadlist::Held Deadlist::find_holders(const GivenUp& item, uint64_t extent) const {
  Held held;
  const auto holds = [&](const Families::Member& member) {
    const uint64_t theirs = slot_at(file_, version_.root_of(member.root), item.place);
    if (theirs == 0) return false;
    held.extent = held.extent || theirs == extent;
    return slot_identity(theirs) == slot_identity(item.slot) || any_extent_of(theirs) == item.slot;
  };
  // The likeliest holders are the oldest root, from which the others were copied, and then the newest copies.
  const std::span<const Families::Member> family = families_->family_of(item.root);
  if (!family.empty() && (holds(family.front()) || std::ranges::any_of(std::views::reverse(family), holds)))
    return {true, true};
  return held;
}

void Deadlist::judge(const GivenUp& item, std::vector<Retired>* unheld) {
  if (retired_.contains(slot_identity(item.slot))) return;  // check first: a retired page may already be freed
  const bool in_file = slot_in_file(item.slot);
  const uint64_t extent = in_file ? 0 : any_extent_of(item.slot);
  const Held held = find_holders(item, extent);
  if (held.itself) return;

  for (uint64_t i = 0; item.with_tree && item.place.level != 0 && i < stored_slots(item.slot); ++i) {
    if (const uint64_t child = file_.child(item.slot, i); child != 0)
      stack_.push_back({.root = item.root, .place = child_of(item.place, i), .slot = child, .with_tree = true});
  }
  retired_.insert(slot_identity(item.slot));
  const bool keep_extent = held.extent || (extent != 0 && !retired_.insert(slot_identity(extent)).second);
  unheld->push_back({item.slot, in_file ? item.born : PageHeader::of(item.slot)->born, keep_extent});
}

}  // namespace graft::storage
