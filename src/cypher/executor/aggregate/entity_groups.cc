#include "cypher/executor/aggregate/entity_groups.h"

#include <algorithm>
#include <utility>

namespace graft::cypher {

namespace {

// Ids and groups that do not fit into an entry are not remembered. Those include the id of null.
constexpr int kEntityGroupBits = 24;
constexpr uint64_t kEntityGroupMask = (uint64_t{1} << kEntityGroupBits) - 1;
constexpr uint64_t kIsPlace = uint64_t{1} << (kEntityGroupBits - 1);
constexpr uint64_t kNoEntity = ~uint64_t{0}, kCachedIds = kNoEntity >> kEntityGroupBits;

}  // namespace

void EntityGroups::clear() {
  entries_ = std::vector<uint64_t>();
  stored_ = 0;
  memory_.reset();
}

// The cache grows with its use, so that a small aggregation does not clear a large array.
void EntityGroups::grow() {
  constexpr size_t kFirstEntries = 256, kShareOfMemory = 256;
  const size_t size = std::max(kFirstEntries, 4 * entries_.size());
  if (!entries_.empty() && size * sizeof(uint64_t) > context_.memory().budget() / kShareOfMemory) return;
  memory_.charge((size - entries_.size()) * sizeof(uint64_t));
  for (const uint64_t entry : std::exchange(entries_, std::vector<uint64_t>(size, kNoEntity))) {
    if (entry != kNoEntity) entries_[entry >> kEntityGroupBits & (size - 1)] = entry;
  }
}

std::span<const uint32_t> EntityGroups::find(std::span<const uint64_t> ids, uint32_t* groups) {
  if (stored_ >= entries_.size()) grow();
  uint64_t* const entries = entries_.data();
  const size_t mask = entries_.size() - 1;
  unknown_.clear();
  waiting_.clear();
  for (const uint64_t id : ids) __builtin_prefetch(entries + (id & mask));
  for (uint32_t i = 0; i < ids.size(); ++i) {
    const uint64_t id = ids[i];
    uint64_t entry = entries[id & mask];
    if (entry >> kEntityGroupBits != id || id >= kCachedIds) {
      entry = id << kEntityGroupBits | kIsPlace | unknown_.size();
      if (id < kCachedIds) entries[id & mask] = entry;
      unknown_.push_back(i);
    }
    groups[i] = static_cast<uint32_t>(entry & kEntityGroupMask);
    if ((entry & kIsPlace) != 0) waiting_.push_back(i);
  }
  return unknown_;
}

void EntityGroups::add(std::span<const uint64_t> ids, const uint32_t* found, uint32_t* groups) {
  for (const uint32_t i : waiting_) groups[i] = found[groups[i] - kIsPlace];
  for (const uint32_t i : unknown_) {
    const bool fits = ids[i] < kCachedIds && groups[i] < kIsPlace;
    entries_[ids[i] & (entries_.size() - 1)] = fits ? ids[i] << kEntityGroupBits | groups[i] : kNoEntity;
  }
  stored_ += unknown_.size();
}

}  // namespace graft::cypher
