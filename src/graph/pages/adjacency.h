#pragma once

// Adjacency lists in pages, one table per direction.
//
// Page (node id >> 4):   offsets: u32 x 17, padding | section of node 0 | section of node 1 | ...
// Section:               groups sorted by type, none for a node without relationships
// Group:                 AdjacencyGroup | neighbours: 4 or 8 bytes x count | relationships: 4 or 8 bytes x count
// Consecutive group:     AdjacencyGroup | neighbours: 4 bytes x count; the relationships count up from the header's
// Spilled group:         AdjacencyGroup (spilled) | count: u64; its entries are in leaves
//
// Entries are sorted by (neighbour, relationship). A group beyond kSpillBytes, or the largest one of a page beyond
// kMaxPageBytes, is spilled: its entries move to leaf pages of at most kHubLeafEntries, found through one B+tree per
// direction, whose keys are (node, type, neighbour, relationship), big-endian: the first entry of a leaf. The first
// leaf of a group is filed under (node, type, 0, 0).
//
// Groups are aligned to 8 bytes, except in a page with consecutive ones. Such a page has no wide group.

#include <cstdint>
#include <string>

#include "graph/pages/btree.h"
#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

inline constexpr uint32_t kRunNodeBits = 4;
inline constexpr uint32_t kRunNodes = 1u << kRunNodeBits;
inline constexpr size_t kRunDirectoryBytes = 72;
inline constexpr size_t kSpillBytes = 2048;
inline constexpr size_t kMaxRunPageBytes = 8192;
inline constexpr uint32_t kMinSpillEntries = 32;
inline constexpr uint32_t kUnspillEntries = 64;
inline constexpr uint32_t kHubLeafEntries = 384;
constexpr storage::PageNo adjacency_page(NodeId id) { return id >> kRunNodeBits; }

inline uint64_t load_id(const char* ids, bool wide, uint32_t i) {
  return wide ? reinterpret_cast<const uint64_t*>(ids)[i] : reinterpret_cast<const uint32_t*>(ids)[i];
}

// The entries of a group or leaf.
struct EntryArrays {
  const char* neighbours = nullptr;
  const char* relationships = nullptr;  // null: consecutive
  uint32_t count = 0;
  bool wide = false;
  uint32_t first_relationship = 0;  // of consecutive ones

  NodeId neighbour(uint32_t i) const { return load_id(neighbours, wide, i); }
  RelationshipId relationship(uint32_t i) const {
    return relationships == nullptr ? first_relationship + i : load_id(relationships, wide, i);
  }
  uint32_t lower_bound(NodeId to, RelationshipId over) const;  // the first entry that is not below this one
};

struct AdjacencyGroup {
  static constexpr uint32_t kWide = 1u << 31, kSpilled = 1u << 30, kConsecutive = 1u << 29;
  static constexpr uint32_t kCountBits = 9, kCountMask = (1u << kCountBits) - 1;
  static constexpr uint32_t kTypeBits = 20, kLowBits = 32 - kTypeBits;
  static_assert(kMaxTokens <= 1u << kTypeBits && kSpillBytes / 8 <= kCountMask);

  uint32_t type : kTypeBits;
  uint32_t first_low : kLowBits;  // consecutive: the low bits of the first relationship
  uint32_t bits;                  // the flags, the other bits of that id, the count

  static AdjacencyGroup of(TypeId type, uint32_t bits) { return {type, 0, bits}; }
  static AdjacencyGroup consecutive_from(uint32_t first, TypeId type, uint32_t count) {
    return {type, first % (1u << kLowBits), kConsecutive | first >> kLowBits << kCountBits | count};
  }

  bool wide() const { return (bits & kWide) != 0; }
  bool spilled() const { return (bits & kSpilled) != 0; }
  bool consecutive() const { return (bits & kConsecutive) != 0; }
  uint64_t count() const {
    uint64_t count = bits & kCountMask;
    if (spilled()) std::memcpy(&count, this + 1, sizeof(count));
    return count;
  }
  size_t bytes() const {
    const uint32_t entry_shift = 3 + (wide() ? 1 : 0) - (consecutive() ? 1 : 0);
    return sizeof(*this) + (spilled() ? 8 : size_t{bits & kCountMask} << entry_shift);
  }
  [[gnu::always_inline]] EntryArrays entries() const {  // unless spilled
    const auto* neighbours = reinterpret_cast<const char*>(this + 1);
    const uint32_t count = bits & kCountMask;
    return {neighbours, consecutive() ? nullptr : neighbours + size_t{count} * (wide() ? 8 : 4), count, wide(),
            bits >> kCountBits << kLowBits | first_low};
  }
};
static_assert(sizeof(AdjacencyGroup) == 8);

struct AdjacencySection {
  const char* begin = nullptr;
  const char* end = nullptr;
};

inline AdjacencySection adjacency_section(storage::PageView page, NodeId node) {
  if (page.data() == nullptr) return {};
  const uint32_t* offsets = reinterpret_cast<const uint32_t*>(page.data());
  uint32_t slot = node & (kRunNodes - 1);
  return {page.data() + offsets[slot], page.data() + offsets[slot + 1]};
}

// Calls visit(const AdjacencyGroup&) for each group of a section.
template <class F>
void for_each_group(AdjacencySection section, F&& visit) {
  for (const char* at = section.begin; at < section.end;) {
    const auto* group = reinterpret_cast<const AdjacencyGroup*>(at);
    at += group->bytes();
    visit(*group);
  }
}

struct HubLeaf {  // followed by neighbours and relationships, as in a group
  uint32_t count = 0;
  uint32_t wide = 0;
  EntryArrays entries() const {
    const auto* neighbours = reinterpret_cast<const char*>(this + 1);
    return {neighbours, neighbours + size_t{count} * (wide != 0 ? 8 : 4), count, wide != 0};
  }
};

struct HubKey {
  static constexpr size_t kGroupBytes = 12;
  char bytes[28];
  HubKey(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship);
  std::string_view view() const { return {bytes, sizeof(bytes)}; }
  std::string_view group() const { return {bytes, kGroupBytes}; }
};

}  // namespace graft::graph
