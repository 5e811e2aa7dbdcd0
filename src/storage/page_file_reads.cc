// Brings the page file's extents into memory, and follows the system's evictions (invariant F5).

#include <algorithm>
#include <bit>
#include <span>

#include "base/work_meter.h"
#include "env/disk_use.h"
#include "env/mapped.h"
#include "storage/page_file.h"

namespace graft::storage {
namespace {

// A cloud's default volume allows 3,000 requests and 125 MB a second, so a request of this size costs no more than the
// smallest request.
constexpr uint64_t kCheapRequestBytes = uint64_t{32} << 10;
constexpr int kTouchesOfBusySegment = 2;
constexpr size_t kRequestsAtOnce = 64;  // the reads of all other threads queue behind them

// notice_evictions() looks at one piece of the file, or at several pieces after recent evictions.
constexpr uint64_t kPieceBytes = uint64_t{64} << 20;
constexpr int kMostPieces = 16;
constexpr uint64_t kColdRounds = 120, kCrowdedRounds = 10;  // a round is one call, of which there are two a second

}  // namespace

// The range is empty for a damaged slot, which check() reports.
PageFile::Range PageFile::extent_range(uint64_t slot) const {
  const uint64_t end =
      std::min(slot_address(slot) + slot_length_field(slot), written_end_.load(std::memory_order_acquire));
  return {std::min(slot_address(slot) - sizeof(ExtentHeader), end), end};
}

bool PageFile::is_missing(const Range& range) const {
  return range.begin < range.end && !file_->is_cached(range.begin, range.end - range.begin);
}

// Saves a system call for each of many small extents.
bool PageFile::shares_touched_block(const Range& range) const {
  constexpr uint64_t kGranules = kBlockBytes / kGranuleBytes;
  if (range.begin == range.end || range.begin / kBlockBytes != (range.end - 1) / kBlockBytes) return false;
  const uint64_t first = range.begin / kBlockBytes * kGranules;
  return (verified_[first / 64].load(std::memory_order_relaxed) >> first % 64) % (uint64_t{1} << kGranules) != 0;
}

// A segment holds pages of one size, mostly of one table. After several reads from a segment, more are likely to
// follow, so the neighbours come along unless they would displace other pages from memory.
PageFile::Range PageFile::with_neighbours(const Range& range) const {
  constexpr uint64_t kWords = kSegmentBytes / kGranuleBytes / 64;
  if (round_ < crowded_until_) return range;
  const uint64_t written = written_end_.load(std::memory_order_acquire), first = range.begin / kSegmentBytes * kWords;
  int touched = 0;
  for (uint64_t word = first; word < first + kWords && word * 64 * kGranuleBytes < written; ++word)
    touched += std::popcount(verified_[word].load(std::memory_order_relaxed));
  if (touched < kTouchesOfBusySegment) return range;
  const uint64_t begin = range.begin / kCheapRequestBytes * kCheapRequestBytes;
  return {begin, std::max(range.end, std::min(begin + kCheapRequestBytes, written))};
}

void PageFile::request_ranges(std::vector<Range> ranges) const {
  std::ranges::sort(ranges, {}, &Range::begin);
  for (auto next = ranges.begin(); next != ranges.end();) {
    Range run = *next;
    for (; next != ranges.end() && next->begin <= run.end + kCheapRequestBytes / 2; ++next)
      run.end = std::max(run.end, next->end);
    if (run.begin < run.end) file_->prefetch(run.begin, run.end - run.begin);
  }
}

void PageFile::request(uint64_t slot) const {
  const Range range = extent_range(slot);
  if (!shares_touched_block(range) && is_missing(range)) request_ranges({with_neighbours(range)});
}

void PageFile::request_all(const std::vector<uint64_t>& slots) const {
  std::vector<Range> ranges;
  for (const uint64_t slot : slots)
    if (slot_in_file(slot)) ranges.push_back(extent_range(slot));
  request_ranges(std::move(ranges));
}

void PageFile::request_children(uint64_t node, uint64_t from) const {
  if (!is_missing(extent_range(child(node, from)))) return;
  std::vector<uint64_t> slots;
  for (uint64_t i = from; i < from + kRequestsAtOnce; ++i) slots.push_back(child(node, i));
  request_all(slots);
}

void PageFile::read_missing(std::span<const Range> missing) const {
  std::vector<Range> widened;
  for (const Range& range : missing) widened.push_back(with_neighbours(range));
  request_ranges(std::move(widened));
  env::Duration wait{0};
  for (const Range& range : missing) wait += file_->wait_until_cached(range.begin, range.end - range.begin);
  note_missing_pages();
  env::note_page_faults(std::ssize(missing), wait);
  if (options_.on_page_faults) options_.on_page_faults(missing.size(), wait);
}

// Asks the system about touched extents too, since notice_evictions() may be seconds behind.
void PageFile::fetch(std::vector<uint64_t> slots) const {
  std::ranges::sort(slots, {}, slot_address);
  for (auto next = slots.begin(); next != slots.end();) {
    const auto first = next;
    std::vector<Range> missing;
    for (; next != slots.end() && missing.size() < kRequestsAtOnce; ++next)
      if (is_missing(extent_range(*next))) missing.push_back(extent_range(*next));
    if (!missing.empty()) read_missing(missing);
    for (auto slot = first; slot != next; ++slot) {
      const Range range = extent_range(*slot);
      if (is_untouched(*slot)) verify_once(*slot);
      else
        file_->wait_until_cached(range.begin, range.end - range.begin);  // the system keeps pages that were just used
    }
    WorkMeter::steps(static_cast<size_t>(next - first));
  }
}

const char* PageFile::verify_once(uint64_t slot) const {
  if (Status checked = check(slot); !checked.ok()) {
    fail(std::move(checked).error());
    return nullptr;
  }
  const uint64_t granule = slot_address(slot) >> kGranuleShift;
  verified_[granule / 64].fetch_or(uint64_t{1} << granule % 64, std::memory_order_relaxed);
  return base_ + slot_address(slot);
}

const char* PageFile::first_touch(uint64_t slot) const {
  const Range range = extent_range(slot);
  if (!shares_touched_block(range) && is_missing(range)) read_missing({&range, 1});
  return verify_once(slot);
}

const char* PageFile::first_touch_in_table(uint64_t slot, uint64_t top, uint32_t depth, PageNo no) const {
  const char* data = first_touch(slot);
  if (data == nullptr || round_ >= missing_until_) return data;
  if (const auto window = read_ahead_.touch(top, no, std::max(slot_length_field(slot), kGranuleBytes))) {
    ReadAhead::Window rest = *window;
    std::vector<uint64_t> slots;
    list_pages(top, {.level = depth}, &rest, &slots);
    read_ahead_.requested(top, *window, rest.from);
    request_all(slots);
  }
  return data;
}

// Appends the subtree's pages in the window to *slots, and takes those pages off the window's start.
void PageFile::list_pages(uint64_t slot, const Place& place, ReadAhead::Window* window,
                          std::vector<uint64_t>* slots) const {
  if (place.level == 0) {
    if (place.first < window->from) return;
    slots->push_back(slot);
    window->from = place.first + 1;
    window->bytes -= std::min(window->bytes, std::max(slot_length_field(slot), kGranuleBytes));
    return;
  }
  const PageNo skipped = window->from - std::min(window->from, place.first);
  for (uint64_t i = skipped >> ((place.level - 1) * kFanoutBits); i < stored_slots(slot) && window->bytes != 0; ++i) {
    const uint64_t below = child(slot, i);
    if (place.level > 1 && is_untouched(below)) request_children(slot, i);
    if (below != 0) list_pages(below, child_of(place, i), window, slots);
  }
}

void PageFile::note_missing_pages() const {
  missing_until_ = round_ + kColdRounds;
  if (!is_cold() && file_bytes() >= options_.min_cold_bytes) cold_ = true;
}

// Returns whether the next piece of the file had touched extents that are no longer in memory.
bool PageFile::forget_evicted() {
  const uint64_t written = written_end_.load(std::memory_order_acquire);
  const uint64_t begin = looked_at_ < written ? looked_at_ : 0;
  looked_at_ = begin + kPieceBytes;
  const std::vector<bool> cached = file_->cached_pages(begin, std::min(looked_at_, written) - begin);
  // The bits of a system page are a part of one word, or several whole words.
  const uint64_t per_page = env::system_page_bytes() >> kGranuleShift, step = std::min<uint64_t>(per_page, 64);
  bool any = false;
  for (uint64_t page = 0; page < cached.size(); ++page) {
    for (uint64_t at = 0; at < per_page && !cached[page]; at += step) {
      const uint64_t granule = (begin >> kGranuleShift) + page * per_page + at;
      const uint64_t mask = (UINT64_MAX >> (64 - step)) << granule % 64;
      std::atomic<uint64_t>& word = verified_[granule / 64];
      if ((word.load(std::memory_order_relaxed) & mask) == 0) continue;
      word.fetch_and(~mask, std::memory_order_relaxed);
      any = true;
    }
  }
  return any;
}

void PageFile::notice_evictions() {
  if (++round_ >= missing_until_ && is_cold()) cold_ = false;
  const uint64_t pieces = std::min<uint64_t>(kMostPieces, file_bytes() / kPieceBytes + 1);
  for (uint64_t piece = 0; piece < pieces && (piece == 0 || round_ < crowded_until_); ++piece) {
    if (!forget_evicted()) continue;
    crowded_until_ = round_ + kCrowdedRounds;
    note_missing_pages();
  }
}

}  // namespace graft::storage
