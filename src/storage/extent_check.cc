#include "storage/extent_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/store_impl.h"

namespace graft::storage {
namespace {

// Adds all extents that the subtree references, directly or through heap copies.
void collect_extents(const FileMap& file, uint64_t slot, uint32_t depth, std::set<uint64_t>* extents) {
  if (const uint64_t extent = any_extent_of(slot); extent != 0) extents->insert(extent);
  for (uint64_t i = 0; depth != 0 && i < stored_slots(slot); ++i) {
    if (const uint64_t child = file.child(slot, i); child != 0) collect_extents(file, child, depth - 1, extents);
  }
}

}  // namespace

void VersionSet::list_extents(std::set<uint64_t>* seen, std::set<uint64_t>* held) const {
  std::lock_guard lock(mutex_);
  for (const Version* v = newest_; v != nullptr; v = v->older) {
    for (const TableRoot& t : v->all_tables()) collect_extents(file_, t.slot, t.depth, seen);
    for (const Retired& r : v->attached) held->insert(any_extent_of(r.slot));
  }
}

Status PageFile::check_extents(const std::set<uint64_t>& seen, std::set<uint64_t> held) const {
  for (const TableRoot& t : durable_tables()) collect_extents(*this, t.slot, t.depth, &held);
  held.insert(seen.begin(), seen.end());
  std::unique_lock lock(mutex_);
  held.insert(durable_.superblock.root_slot);
  for (const auto& [number, root] : durable_.others) held.insert(root.slot);
  const auto waiting = waiting_;
  lock.unlock();
  for (const auto& [applied, slot] : waiting) {
    if (seen.contains(slot)) return damaged(slot_address(slot), "an extent waits to be freed, and a version sees it");
    held.insert(slot);
  }
  held.erase(0);
  uint64_t bytes = kSegmentBytes + unpublished_bytes_, last = 0;
  std::vector<uint64_t> slots(held.begin(), held.end());
  std::ranges::sort(slots, {}, slot_address);
  for (const uint64_t slot : slots) {
    const uint64_t offset = slot_address(slot), n = sizeof(ExtentHeader) + length(slot);
    if (std::exchange(last, offset) == offset) return damaged(offset, "an extent is used twice");
    if (!allocator_.in_use(offset - sizeof(ExtentHeader), n)) return damaged(offset, "an extent is reachable and free");
    bytes += ExtentAllocator::extent_bytes_at(offset - sizeof(ExtentHeader), n);
  }
  if (bytes == allocator_.used_bytes()) return {};
  return damaged(0, fmt::format("{} bytes are neither reachable nor free", allocator_.used_bytes() - bytes));
}

Status StoreImpl::check_extents(const VersionRef& version) {
  const auto& file = static_cast<const PageFile&>(*version.file_);
  if (!file.rebuilt()) return {};
  VersionSet& versions = *version.version_->set;
  versions.collect(~size_t{0});
  std::set<uint64_t> seen, held;
  versions.list_extents(&seen, &held);
  const Status checked = file.check_extents(seen, std::move(held));
  return file.failed() ? Status() : checked;  // damaged nodes hide their extents
}

Status check_extents(const VersionRef& version) { return StoreImpl::check_extents(version); }

uint64_t count_pinned_versions(const VersionRef& version) { return StoreImpl::count_pinned_versions(version); }

}  // namespace graft::storage
