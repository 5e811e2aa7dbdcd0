// The page file's free space: taking extents, freeing them, and returning space to the file system.

#include <algorithm>

#include "storage/page_file.h"

namespace graft::storage {
namespace {

constexpr uint64_t kHolesAtOnce = 8;  // punching a hole can stall the file system's journal, and with it the Raft log
constexpr char kPoison = '\xdd';

}  // namespace

void PageFile::extent_unseen(uint64_t file_slot, VersionNo applied) {
  std::lock_guard lock(mutex_);
  waiting_.emplace_back(applied, file_slot);
  waiting_gain_ += gain_of(file_slot);
}

// Estimates the space gained by freeing an extent. In a segment being vacated, the extent may be the last one in use.
uint64_t PageFile::gain_of(uint64_t file_slot) const {
  return allocator_.is_vacated(slot_address(file_slot)) ? kSegmentBytes : disk_bytes_for(slot_length_field(file_slot));
}

void PageFile::forget_verified(uint64_t offset) {
  const uint64_t granule = offset >> kGranuleShift;
  verified_[granule >> 6].fetch_and(~(uint64_t{1} << (granule & 63)), std::memory_order_relaxed);
}

bool PageFile::begin_runs() {
  std::lock_guard lock(mutex_);
  return allocator_.begin_runs();
}

uint64_t PageFile::allocate(uint64_t length, Placement placement) {
  std::lock_guard lock(mutex_);
  const uint64_t offset = allocator_.allocate(sizeof(ExtentHeader) + length, placement) + sizeof(ExtentHeader);
  if (offset < options_.map_reserve_bytes) forget_verified(offset);  // else write() will refuse it
  has_tight_extents_ |= is_tight_offset(offset - sizeof(ExtentHeader));
  return offset;
}

void PageFile::allow_tight_extents() {
  std::lock_guard lock(mutex_);
  allocator_.allow_tight_extents();
}

void PageFile::give_back_unwritten(uint64_t file_slot, uint64_t length) {
  sizes_.forget(file_slot);
  std::lock_guard lock(mutex_);
  allocator_.free(slot_address(file_slot) - sizeof(ExtentHeader), sizeof(ExtentHeader) + length);
}

void PageFile::free_extent(uint64_t file_slot) {
  // The length of a long extent is stored only in its header. If the header is damaged, the space stays unused until
  // the file is reopened.
  if (slot_length_field(file_slot) == kLongLength && resolve(file_slot) == nullptr) return;
  give_back_unwritten(file_slot, length(file_slot));
  // Otherwise a hole in this place would look like an eviction.
  if (slot_address(file_slot) < options_.map_reserve_bytes) forget_verified(slot_address(file_slot));
}

// Frees the replaced root records, and the extents that neither the durable version, nor a later one, nor a pin reaches
// (F1).
void PageFile::free_after_commit(VersionNo durable, std::vector<uint64_t> slots) {
  std::erase(slots, 0);
  {
    std::lock_guard lock(mutex_);
    allocator_.begin_round();
    waiting_gain_ = 0;
    std::erase_if(waiting_, [&](const auto& waiting) {
      if (waiting.first <= durable) slots.push_back(waiting.second);
      else waiting_gain_ += gain_of(waiting.second);
      return waiting.first <= durable;
    });
  }
  for (const uint64_t slot : slots) {
    free_extent(slot);
    if (options_.on_use_after_free) poison(slot);
  }
}

void PageFile::poison(uint64_t file_slot) {
  const uint64_t offset = slot_address(file_slot);
  const std::string bytes(sizeof(ExtentHeader) + slot_length_field(file_slot), kPoison);
  (void)file_->write_at(offset - sizeof(ExtentHeader), bytes);  // a disk that fails here fails at the next write too
}

void PageFile::report_if_poisoned(uint64_t offset) const {
  const std::string_view header(base_ + offset - sizeof(ExtentHeader), sizeof(ExtentHeader));
  if (options_.on_use_after_free && header.find_first_not_of(kPoison) == std::string_view::npos)
    options_.on_use_after_free(damaged(offset, "an extent is read after it was freed"));
}

// Drops free space from the end of the allocator. Returns the file size to record in the next superblock.
uint64_t PageFile::cut_tail() {
  std::lock_guard lock(mutex_);
  return std::min(allocator_.cut_tail(), file_bytes());
}

// Call only after a superblock with this size is durable.
void PageFile::shrink_to(uint64_t size) {
  if (size == file_bytes()) return;
  written_end_.store(size, std::memory_order_release);
  (void)file_->truncate(size);  // a longer file does no harm
}

Result<bool> PageFile::punch_holes() {
  for (uint64_t n = 0; n < kHolesAtOnce; ++n) {
    std::unique_lock lock(mutex_);
    const std::optional<ExtentAllocator::Hole> hole = allocator_.take_hole();
    lock.unlock();
    if (!hole) return false;
    GRAFT_TRY(file_->discard(hole->offset, hole->bytes));
  }
  return true;
}

bool PageFile::choose_vacated() {
  std::lock_guard lock(mutex_);
  if (!allocator_.choose_vacated(options_.move_all_every)) return false;
  waiting_gain_ += kSegmentBytes;  // root records move with a checkpoint
  return true;
}

void PageFile::stop_vacating() {
  std::lock_guard lock(mutex_);
  allocator_.stop_vacating();
}

bool PageFile::is_vacated(uint64_t file_slot) const {
  std::lock_guard lock(mutex_);
  return allocator_.is_vacated(slot_address(file_slot));
}

bool PageFile::checkpoint_frees_space() const {
  std::lock_guard lock(mutex_);
  return waiting_gain_ >= kSegmentBytes || (rebuilt_ && (allocator_.has_tail() || allocator_.has_holes_after_round()));
}

uint64_t PageFile::file_bytes() const { return written_end_.load(std::memory_order_relaxed); }

uint64_t PageFile::free_bytes() const {
  std::lock_guard lock(mutex_);
  const uint64_t file = file_bytes(), used = allocator_.used_bytes();
  return rebuilt_ && file > used ? file - used : 0;
}

uint64_t PageFile::spare_bytes() const {
  const uint64_t free = free_bytes();
  std::lock_guard lock(mutex_);
  return std::min(free, allocator_.spare_bytes());
}

}  // namespace graft::storage
