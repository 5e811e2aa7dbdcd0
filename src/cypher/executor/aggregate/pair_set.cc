#include "cypher/executor/aggregate/pair_set.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace graft::cypher {

namespace {

constexpr uint32_t kPairsAtOnce = 128;  // prefetched together

}  // namespace

inline size_t PairSet::home(uint32_t group, uint32_t word) const {
  const uint64_t mixed = (uint64_t{group} << 32 | word) * 0x9E3779B97F4A7C15;
  return (mixed ^ mixed >> 32) * 0x9E3779B97F4A7C15 >> shift_;
}

inline PairSet::Entry& PairSet::find(uint32_t group, uint32_t word) {
  const size_t mask = entries_.size() - 1;
  size_t at = home(group, word);
  while ((entries_[at].group != group || entries_[at].word != word) && entries_[at].group != kNone)
    at = (at + 1) & mask;
  return entries_[at];
}

void PairSet::add(const uint32_t* groups, const uint32_t* values, uint32_t count, uint32_t limit, uint8_t* is_new) {
  if (first_groups_.empty()) {
    if (std::all_of(groups, groups + count, [](uint32_t group) { return group < kMaskedGroups; }))
      return add_to_masks(groups, values, count, limit, is_new);
    move_masks_to_table(limit);
  }
  memory_.charge((limit - first_groups_.size()) * sizeof(uint32_t));
  first_groups_.resize(limit, kNone);
  std::array<uint32_t, kPairsAtOnce> others;  // the rows whose value was first seen in another group
  for (uint32_t begin = 0; begin < count; begin += kPairsAtOnce) {
    QueryContext::tick();
    size_t size = 0;
    for (uint32_t i = begin; i < std::min(count, begin + kPairsAtOnce); ++i) {
      uint32_t& first = first_groups_[values[i]];
      is_new[i] = first == kNone ? 1 : 0;
      first = first == kNone ? groups[i] : first;
      others[size] = i;
      size += first != groups[i] ? 1 : 0;
    }
    reserve(used_ + size);
    for (const uint32_t i : std::span(others).first(size))
      __builtin_prefetch(&entries_[home(groups[i], values[i] / 32)]);
    for (const uint32_t i : std::span(others).first(size)) {
      Entry& entry = find(groups[i], values[i] / 32);
      const uint32_t bit = uint32_t{1} << values[i] % 32;
      used_ += entry.bits == 0 ? 1 : 0;
      is_new[i] = (entry.bits & bit) == 0 ? 1 : 0;
      entry = {groups[i], values[i] / 32, entry.bits | bit};
    }
  }
}

void PairSet::add_to_masks(const uint32_t* groups, const uint32_t* values, uint32_t count, uint32_t limit,
                           uint8_t* is_new) {
  memory_.charge((limit - masks_.size()) * sizeof(uint64_t));
  masks_.resize(limit);
  uint64_t* const masks = masks_.data();
  for (uint32_t i = 0; i < count; ++i) {
    const uint64_t bit = uint64_t{1} << groups[i], mask = masks[values[i]];
    masks[values[i]] = mask | bit;
    is_new[i] = (mask & bit) == 0 ? 1 : 0;
  }
}

void PairSet::move_masks_to_table(uint32_t limit) {
  const std::vector<uint64_t> masks = std::exchange(masks_, {});
  memory_.reset();
  memory_.charge(limit * sizeof(uint32_t));
  first_groups_.resize(limit, kNone);
  uint8_t is_new = 0;
  for (uint32_t value = 0; value < masks.size(); ++value) {
    for (uint64_t mask = masks[value]; mask != 0; mask &= mask - 1) {
      const auto group = static_cast<uint32_t>(std::countr_zero(mask));
      add(&group, &value, 1, limit, &is_new);
    }
  }
}

bool PairSet::contains(uint32_t group, uint32_t value) {
  if (value < masks_.size()) return group < kMaskedGroups && (masks_[value] >> group & 1) != 0;
  if (value >= first_groups_.size()) return false;
  return first_groups_[value] == group || (used_ > 0 && (find(group, value / 32).bits >> value % 32 & 1) != 0);
}

void PairSet::reserve(size_t entries) {
  const size_t needed = entries + (entries + 1) / 2;
  if (needed <= entries_.size()) return;
  const size_t size = std::bit_ceil(needed);
  memory_.charge((size - entries_.size()) * sizeof(Entry));
  const std::vector<Entry> old = std::exchange(entries_, std::vector<Entry>(size));
  shift_ = 64 - std::countr_zero(size);
  for (size_t i = 0; i < old.size(); ++i) {
    if (i % kPairsAtOnce == 0) QueryContext::tick();
    if (old[i].group != kNone) find(old[i].group, old[i].word) = old[i];
  }
}

}  // namespace graft::cypher
