#include "storage/size_cache.h"

#include <atomic>

#include "base/check.h"
#include "storage/page_file.h"

namespace graft::storage {
namespace {

constexpr uint32_t kDataBytesWord = 0, kDiskBytesWord = 1;  // behind the slots
constexpr uint64_t kNotCounted = UINT64_MAX;

TreeSize size_of_page(uint64_t length) { return {length, disk_bytes_for(length)}; }

TreeSize with_own_extent(TreeSize children, uint64_t node) {
  children.disk_bytes += disk_bytes_for(slot_length_field(node));
  return children;
}

}  // namespace

uint64_t disk_bytes_for(uint64_t length) { return ExtentAllocator::extent_bytes(sizeof(ExtentHeader) + length); }

uint64_t* SizeCache::reset(PageHeader* node) {
  const uint64_t length = node->used.load(std::memory_order_relaxed);
  GRAFT_CHECK(node->capacity >= length + kBytesBehindSlots);
  auto* words = reinterpret_cast<uint64_t*>(node->bytes());
  words[length / sizeof(uint64_t) + kDiskBytesWord] = kNotCounted;
  return words;
}

TreeSize SizeCache::count(uint64_t slot, uint32_t depth, CountBudget* budget) {
  if (slot == 0) return {};
  const bool in_file = slot_in_file(slot);
  if (depth == 0 && (!in_file || slot_length_field(slot) != kLongLength)) return size_of_page(file_.length(slot));
  if (const std::optional<TreeSize> known = find(in_file ? slot : extent_of(slot))) return *known;
  return in_file ? count_extent(slot, depth, budget) : count_heap_node(slot, depth, budget);
}

TreeSize SizeCache::count_children(std::span<const uint64_t> children, uint32_t depth, CountBudget* budget) {
  TreeSize size;
  for (const uint64_t child : children) {
    if (child != 0) size.add(count(child, depth - 1, budget));
    if (!size.complete) break;
  }
  return size;
}

// Readers of one version may race here. They all store the same data_bytes.
TreeSize SizeCache::count_heap_node(uint64_t slot, uint32_t depth, CountBudget* budget) {
  auto* words = reinterpret_cast<uint64_t*>(PageHeader::of(slot)->bytes());
  const uint64_t slots = stored_slots(slot);
  const std::atomic_ref<uint64_t> data_bytes(words[slots + kDataBytesWord]), disk_bytes(words[slots + kDiskBytesWord]);
  if (disk_bytes.load() != kNotCounted) return with_own_extent({data_bytes.load(), disk_bytes.load()}, slot);
  const TreeSize children = count_children({words, slots}, depth, budget);
  if (children.complete) {
    data_bytes.store(children.data_bytes);
    disk_bytes.store(children.disk_bytes);
  }
  return with_own_extent(children, slot);
}

TreeSize SizeCache::count_extent(uint64_t file_slot, uint32_t depth, CountBudget* budget) {
  if (budget->nodes == 0 || (!budget->may_wait_for_disk && !file_.is_in_memory(file_slot))) return {.complete = false};
  // The first read of a long page verifies at least a megabyte, which takes as long as many nodes.
  budget->nodes -= std::min<size_t>(budget->nodes, depth == 0 ? 32 : 1);
  const auto* children = reinterpret_cast<const uint64_t*>(file_.resolve(file_slot));
  if (children == nullptr) return {};  // the damage has been reported
  const TreeSize size =
      depth == 0 ? size_of_page(file_.length(file_slot))
                 : with_own_extent(count_children({children, stored_slots(file_slot)}, depth, budget), file_slot);
  remember(file_slot, size);
  return size;
}

void SizeCache::note_written_page(uint64_t file_slot, uint64_t length) {
  if (length >= kLongLength) remember(file_slot, size_of_page(length));
}

void SizeCache::note_written_node(uint64_t file_slot, std::span<const uint64_t> children, uint32_t depth) {
  CountBudget no_reads{.nodes = 0};  // the children may not have been written yet
  remember(file_slot, with_own_extent(count_children(children, depth, &no_reads), file_slot));
}

std::optional<TreeSize> SizeCache::find(uint64_t file_slot) {
  if (file_slot == 0) return std::nullopt;
  const std::lock_guard lock(mutex_);
  const auto found = of_extents_.find(file_slot);
  return found == of_extents_.end() ? std::nullopt : std::optional(found->second);
}

void SizeCache::remember(uint64_t file_slot, const TreeSize& size) {
  if (!size.complete) return;
  const std::lock_guard lock(mutex_);
  of_extents_[file_slot] = size;
}

void SizeCache::forget(uint64_t file_slot) {
  const std::lock_guard lock(mutex_);
  of_extents_.erase(file_slot);
}

}  // namespace graft::storage
