#include "storage/extent_allocator.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"

namespace graft::storage {

namespace {

constexpr uint32_t kStepsLog2 = 3;
constexpr uint64_t kLargestClass = kSegmentBytes / 2;
constexpr uint64_t kLeastHoleBytes = 64 << 10;
constexpr uint16_t kUsualClasses = 72;  // a tight class has the number of its twin plus this
constexpr uint64_t kSmallestTwin = 1 << 10, kLargestTwin = 32 << 10, kMaxTagBytes = 8;

}  // namespace

// Classes 0-7 are 1-8 granules; after that eight steps per doubling.
uint16_t ExtentAllocator::class_of(uint64_t bytes) {
  uint64_t granules = (bytes + kGranuleBytes - 1) / kGranuleBytes;
  if (granules <= 8) return static_cast<uint16_t>(granules - 1);
  uint32_t exponent = 63 - std::countl_zero(granules - 1);  // 2^exponent < granules <= 2^(exponent + 1)
  uint64_t step = uint64_t{1} << (exponent - kStepsLog2);
  uint64_t steps = (granules - (uint64_t{1} << exponent) + step - 1) / step;  // 1-8
  return static_cast<uint16_t>(7 + ((exponent - kStepsLog2) << kStepsLog2) + steps);
}

std::optional<uint16_t> ExtentAllocator::tight_class_of(uint64_t bytes) {
  const uint64_t content = bytes - std::min(bytes, sizeof(ExtentHeader));
  if (content <= kSmallestTwin || content > kLargestTwin + kMaxTagBytes) return std::nullopt;
  const uint16_t twin = class_of(content - kMaxTagBytes);
  return class_bytes(twin) < content ? std::optional<uint16_t>(kUsualClasses + twin) : std::nullopt;
}

// A tight offset with any other size is damage, which mark() notices because the usual class has no such offset.
uint16_t ExtentAllocator::class_at(uint64_t offset, uint64_t bytes) {
  return is_tight_offset(offset) ? tight_class_of(bytes).value_or(class_of(bytes)) : class_of(bytes);
}

uint64_t ExtentAllocator::offset_in_segment(uint16_t size_class, uint64_t extent) {
  return (size_class >= kUsualClasses ? kFirstTightOffset : 0) + extent * class_bytes(size_class);
}

uint64_t ExtentAllocator::class_bytes(uint16_t size_class) {
  if (size_class >= kUsualClasses) return class_bytes(size_class - kUsualClasses) + kTightStepBytes;
  if (size_class < 8) return (size_class + uint64_t{1}) * kGranuleBytes;
  uint32_t n = size_class - 8;
  uint32_t exponent = (n >> kStepsLog2) + kStepsLog2;
  uint64_t step = uint64_t{1} << (exponent - kStepsLog2);
  return ((uint64_t{1} << exponent) + ((n & 7) + 1) * step) * kGranuleBytes;
}

uint32_t ExtentAllocator::class_capacity(uint16_t size_class) {
  return static_cast<uint32_t>((kSegmentBytes - offset_in_segment(size_class, 0)) / class_bytes(size_class));
}

uint64_t ExtentAllocator::extent_bytes(uint64_t bytes) {
  if (bytes > kLargestClass) return (bytes + kSegmentBytes - 1) / kSegmentBytes * kSegmentBytes;
  return class_bytes(class_of(bytes));
}

uint64_t ExtentAllocator::extent_bytes_at(uint64_t offset, uint64_t bytes) {
  return bytes > kLargestClass ? extent_bytes(bytes) : class_bytes(class_at(offset, bytes));
}

ExtentAllocator::ExtentAllocator() : with_room_(kUsualClasses + class_of(kLargestTwin) + 1, kNone) {
  GRAFT_CHECK(class_of(kLargestClass) + 1 == kUsualClasses);
  begin_rebuild(1);
  end_rebuild();
}

void ExtentAllocator::begin_rebuild(uint64_t segments) {
  segments_.clear();
  segments_.resize(segments);
  for (Segment& s : segments_) s.backed = kSegmentBytes;  // not known
  backed_bytes_ = segments * kSegmentBytes;
  std::fill(with_room_.begin(), with_room_.end(), kNone);
  runs_.assign(with_room_.size(), {});
  free_segments_.clear();
  used_bytes_ = kSegmentBytes;
  segments_[0].size_class = kLarge;  // the superblocks
}

void ExtentAllocator::assign(uint32_t segment, uint16_t size_class) {
  Segment& s = segments_[segment];
  s.size_class = size_class;
  s.used = 0;
  s.hint = 0;
  s.bits.assign((class_capacity(size_class) + 63) / 64, 0);
  uint32_t tail = class_capacity(size_class) % 64;
  if (tail != 0) s.bits.back() = ~uint64_t{0} << tail;  // past the end: never free
}

bool ExtentAllocator::mark(uint64_t offset, uint64_t bytes) {
  uint64_t first = offset / kSegmentBytes;
  used_bytes_ += extent_bytes_at(offset, bytes);
  if (bytes > kLargestClass) {
    uint64_t n = extent_bytes(bytes) / kSegmentBytes;
    if (offset % kSegmentBytes != 0 || first + n > segments_.size()) return false;
    for (uint64_t i = first; i < first + n; ++i) {
      if (segments_[i].size_class != kFree) return false;
      segments_[i].size_class = kLarge;
      segments_[i].first = static_cast<uint32_t>(first);
    }
    return true;
  }
  uint16_t size_class = class_at(offset, bytes);
  uint64_t in_segment = offset % kSegmentBytes;
  uint64_t i = in_segment / class_bytes(size_class);
  if (first >= segments_.size() || in_segment != offset_in_segment(size_class, i) || i >= class_capacity(size_class))
    return false;
  Segment& s = segments_[first];
  if (s.size_class == kFree) assign(static_cast<uint32_t>(first), size_class);
  if (s.size_class != size_class || (s.bits[i / 64] >> (i % 64) & 1)) return false;
  s.bits[i / 64] |= uint64_t{1} << (i % 64);
  ++s.used;
  return true;
}

void ExtentAllocator::end_rebuild() {
  for (uint32_t i = 0; i < segments_.size(); ++i) {
    Segment& s = segments_[i];
    if (hole_of(i).bytes != 0) shrunk_.insert(i);
    if (s.size_class == kFree) free_segments_.insert(i);
    else if (s.size_class != kLarge && s.used < class_capacity(s.size_class)) list(i);
  }
}

void ExtentAllocator::list(uint32_t segment) {
  Segment& s = segments_[segment];
  uint32_t& head = with_room_[s.size_class];
  s.listed = true;
  s.previous = kNone;
  s.next = head;
  if (head != kNone) segments_[head].previous = segment;
  head = segment;
}

void ExtentAllocator::unlist(uint32_t segment) {
  Segment& s = segments_[segment];
  if (s.previous != kNone) segments_[s.previous].next = s.next;
  else with_room_[s.size_class] = s.next;
  if (s.next != kNone) segments_[s.next].previous = s.previous;
  s.listed = false;
}

uint32_t ExtentAllocator::take_free_segment() {
  if (!free_segments_.empty()) {
    uint32_t segment = *free_segments_.begin();
    free_segments_.erase(free_segments_.begin());
    return segment;
  }
  segments_.emplace_back();
  return static_cast<uint32_t>(segments_.size() - 1);
}

uint64_t ExtentAllocator::allocate_large(uint64_t bytes) {
  uint64_t n = bytes / kSegmentBytes;
  uint64_t first = 0, run = 0;
  for (uint32_t s : free_segments_) {
    if (run == 0 || s != first + run) {
      first = s;
      run = 0;
    }
    if (++run == n) break;
  }
  if (run != n) {
    first = segments_.size();
    segments_.resize(first + n);
  }
  for (uint64_t i = first; i < first + n; ++i) {
    segments_[i].size_class = kLarge;
    segments_[i].first = static_cast<uint32_t>(first);
    set_backed(segments_[i], kSegmentBytes);
    free_segments_.erase(static_cast<uint32_t>(i));
  }
  return first * kSegmentBytes;
}

uint32_t ExtentAllocator::open_segment(uint16_t size_class) {
  const uint32_t segment = take_free_segment();
  assign(segment, size_class);
  list(segment);
  return segment;
}

ExtentAllocator::Position ExtentAllocator::next_gap(uint16_t size_class) {
  const uint32_t segment = with_room_[size_class] != kNone ? with_room_[size_class] : open_segment(size_class);
  Segment& s = segments_[segment];
  while (s.bits[s.hint] == ~uint64_t{0}) ++s.hint;
  return {segment, s.hint * 64 + static_cast<uint32_t>(std::countr_one(s.bits[s.hint]))};
}

bool ExtentAllocator::begin_runs() {
  uint64_t classes_with_room = 0;
  for (uint16_t size_class = 0; size_class < runs_.size(); ++size_class) {
    classes_with_room += with_room_[size_class] != kNone;
    Position& run = runs_[size_class];
    const Segment* s = run.segment < segments_.size() ? &segments_[run.segment] : nullptr;
    const uint64_t bytes = class_bytes(size_class);
    if (s == nullptr || s->size_class != size_class || s->vacated) run = {};
    else run.extent = static_cast<uint32_t>((round_up_to_block(used_end(*s)) + bytes - 1) / bytes);
  }
  // Each class needs one segment that is being filled.
  const uint64_t occupied = (segments_.size() - free_segments_.size() - classes_with_room) * kSegmentBytes;
  return occupied <= used_bytes_ + used_bytes_ / 2;
}

ExtentAllocator::Position ExtentAllocator::next_in_run(uint16_t size_class) {
  Position& run = runs_[size_class];
  if (run.segment == kNone || run.extent >= class_capacity(size_class)) run = {open_segment(size_class), 0};
  return {run.segment, run.extent++};
}

uint64_t ExtentAllocator::allocate(uint64_t bytes, Placement placement) {
  if (bytes > kLargestClass) {
    used_bytes_ += extent_bytes(bytes);
    return allocate_large(extent_bytes(bytes));
  }
  const uint16_t size_class = allows_tight_ ? tight_class_of(bytes).value_or(class_of(bytes)) : class_of(bytes);
  used_bytes_ += class_bytes(size_class);
  const auto [segment, extent] = placement == Placement::kRuns ? next_in_run(size_class) : next_gap(size_class);
  Segment& s = segments_[segment];
  const uint64_t bit = uint64_t{1} << extent % 64;
  GRAFT_CHECK(s.size_class == size_class && (s.bits[extent / 64] & bit) == 0);
  s.bits[extent / 64] |= bit;
  if (++s.used == class_capacity(size_class)) unlist(segment);
  const uint64_t in_segment = offset_in_segment(size_class, extent);
  set_backed(s, std::max<uint64_t>(s.backed, in_segment + class_bytes(size_class)));
  return segment * kSegmentBytes + in_segment;
}

void ExtentAllocator::free(uint64_t offset, uint64_t bytes) {
  uint32_t segment = static_cast<uint32_t>(offset / kSegmentBytes);
  used_bytes_ -= extent_bytes_at(offset, bytes);
  if (bytes > kLargestClass) {
    for (uint64_t n = extent_bytes(bytes) / kSegmentBytes; n-- > 0; ++segment) {
      GRAFT_CHECK(segments_[segment].size_class == kLarge);
      segments_[segment].size_class = kFree;
      free_segments_.insert(segment);
      note_freed(segment);
    }
    return;
  }
  note_freed(segment);
  Segment& s = segments_[segment];
  GRAFT_CHECK(s.size_class == class_at(offset, bytes));
  uint64_t i = offset % kSegmentBytes / class_bytes(s.size_class);
  uint64_t bit = uint64_t{1} << (i % 64);
  GRAFT_CHECK(s.bits[i / 64] & bit);
  s.bits[i / 64] &= ~bit;
  s.hint = std::min(s.hint, static_cast<uint32_t>(i / 64));
  if (--s.used == 0) {
    if (s.listed) unlist(segment);
    s.size_class = kFree;
    s.bits = {};
    s.vacated = false;
    free_segments_.insert(segment);
  } else if (!s.listed && !s.vacated) {
    list(segment);
  }
}

std::vector<uint64_t> ExtentAllocator::extents_in(uint64_t segment) const {
  if (segment >= segments_.size() || segments_[segment].size_class == kFree) return {};
  const Segment& s = segments_[segment];
  if (s.size_class == kLarge) return {s.first * kSegmentBytes};
  std::vector<uint64_t> offsets;
  for (uint32_t i = 0; i < class_capacity(s.size_class); ++i)
    if ((s.bits[i / 64] >> (i % 64) & 1) != 0)
      offsets.push_back(segment * kSegmentBytes + offset_in_segment(s.size_class, i));
  return offsets;
}

bool ExtentAllocator::in_use(uint64_t offset, uint64_t bytes) const {
  if (offset / kSegmentBytes >= segments_.size()) return false;
  const Segment& s = segments_[offset / kSegmentBytes];
  if (bytes > kLargestClass) return s.size_class == kLarge;
  if (s.size_class != class_at(offset, bytes)) return false;
  const uint64_t i = offset % kSegmentBytes / class_bytes(s.size_class);
  return (s.bits[i / 64] >> (i % 64) & 1) != 0;
}

void ExtentAllocator::set_backed(Segment& s, uint64_t bytes) {
  backed_bytes_ = backed_bytes_ - s.backed + bytes;
  s.backed = static_cast<uint32_t>(bytes);
}

void ExtentAllocator::note_freed(uint32_t segment) {
  segments_[segment].freed_in = round_;
  shrunk_.insert(segment);
}

uint64_t ExtentAllocator::used_end(const Segment& s) {
  uint32_t end = class_capacity(s.size_class);
  while ((s.bits[(end - 1) / 64] >> ((end - 1) % 64) & 1) == 0) --end;
  return offset_in_segment(s.size_class, end);
}

ExtentAllocator::Hole ExtentAllocator::hole_of(uint32_t segment) const {
  const Segment& s = segments_[segment];
  if (s.size_class == kLarge) return {};
  if (s.size_class == kFree) return {segment * kSegmentBytes, s.backed == 0 ? 0 : kSegmentBytes};
  const uint64_t kept = round_up_to_block(used_end(s));
  return {segment * kSegmentBytes + kept, kept + kLeastHoleBytes > s.backed ? 0 : kSegmentBytes - kept};
}

std::optional<ExtentAllocator::Hole> ExtentAllocator::take_hole() {
  for (auto at = shrunk_.begin(); at != shrunk_.end();) {
    const uint32_t segment = *at;
    if (segments_[segment].freed_in == round_) {
      ++at;
      continue;
    }
    at = shrunk_.erase(at);
    const Hole hole = hole_of(segment);
    if (hole.bytes == 0) continue;
    set_backed(segments_[segment], kSegmentBytes - hole.bytes);
    return hole;
  }
  return std::nullopt;
}

bool ExtentAllocator::has_holes_after_round() const {
  uint64_t bytes = 0;
  return std::ranges::any_of(shrunk_, [&](uint32_t segment) {
    const Hole hole = hole_of(segment);
    if (hole.bytes != 0) bytes += segments_[segment].backed - hole.offset % kSegmentBytes;
    return bytes > kSegmentBytes;  // more than the root record's segment, where each checkpoint frees something
  });
}

uint64_t ExtentAllocator::cut_tail() {
  while (segments_.back().backed == 0) {
    segments_.pop_back();
    GRAFT_CHECK(free_segments_.erase(static_cast<uint32_t>(segments_.size())) == 1);
    shrunk_.erase(static_cast<uint32_t>(segments_.size()));
  }
  return segments_.size() * kSegmentBytes;
}

bool ExtentAllocator::choose_vacated(uint32_t all_every) {
  const bool all = all_every != 0 && round_ % all_every == 0;
  std::vector<uint64_t> extents(with_room_.size()), segments(with_room_.size());  // by class
  uint64_t all_needed = 0;
  for (const Segment& s : segments_) {
    all_needed += s.size_class == kLarge;
    if (s.size_class >= kLarge || s.vacated) continue;
    extents[s.size_class] += s.used;
    ++segments[s.size_class];
  }
  const auto needed = [&](uint16_t c) { return (extents[c] + class_capacity(c) - 1) / class_capacity(c); };
  for (size_t c = 0; c < extents.size(); ++c) all_needed += needed(static_cast<uint16_t>(c));
  const uint64_t far =
      free_segments_.empty() ? segments_.size() : std::max<uint64_t>(2 * all_needed, *free_segments_.begin());
  std::vector<uint32_t> chosen;
  uint64_t gain = 0;
  for (uint32_t i = 0; i < segments_.size(); ++i) {
    const Segment& s = segments_[i];
    if (s.size_class >= kLarge || s.vacated) continue;
    const uint64_t used = s.used * class_bytes(s.size_class);
    // A class needs one segment that is being filled, so there only the gaps count.
    const bool surplus = segments[s.size_class] > needed(s.size_class) + 1;
    if (!all && i < far && 2 * used + kLeastHoleBytes >= (surplus ? kSegmentBytes : used_end(s))) continue;
    chosen.push_back(i);
    gain += i < far ? kSegmentBytes - used : kSegmentBytes;
  }
  // Finding the extents takes a look at all map nodes.
  if (all ? chosen.empty() : gain < std::max(used_bytes_ / 8, kSegmentBytes)) return false;
  for (const uint32_t i : chosen) {
    if (segments_[i].listed) unlist(i);
    segments_[i].vacated = true;
  }
  return true;
}

void ExtentAllocator::stop_vacating() {
  for (uint32_t i = 0; i < segments_.size(); ++i) {
    Segment& s = segments_[i];
    if (std::exchange(s.vacated, false) && s.used < class_capacity(s.size_class)) list(i);
  }
}

}  // namespace graft::storage
