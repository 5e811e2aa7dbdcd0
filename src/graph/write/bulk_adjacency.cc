#include "graph/write/bulk_adjacency.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <numeric>

#include "graph/write/writer.h"

namespace graft::graph {
namespace {

using BulkEntries = std::span<const BulkEntry>;

// One stable pass of a radix sort over kSlotBits bits.
template <class F>
void sort_by_digit(std::vector<BulkEntry>* entries, std::vector<BulkEntry>* spare, F number) {
  std::array<uint32_t, kSlotsPerBlock> next{};
  for (const BulkEntry& e : *entries) ++next[slot_of(number(e))];
  std::exclusive_scan(next.begin(), next.end(), next.begin(), uint32_t{0});
  for (const BulkEntry& e : *entries) (*spare)[next[slot_of(number(e))]++] = e;
  entries->swap(*spare);
}

// By slot, type and neighbour; entries that are equal in these stay in their order.
std::vector<BulkEntry> sorted_bulk_entries(BulkEntries unsorted) {
  std::vector<BulkEntry> entries(unsorted.begin(), unsorted.end()), spare(unsorted.size());
  uint64_t neighbours = 0, types = 0;  // the bits that vary
  for (const BulkEntry& e : entries) {
    neighbours |= e.neighbour ^ entries.front().neighbour;
    types |= e.type ^ entries.front().type;
  }
  for (uint32_t shift = 0; (neighbours >> shift) != 0; shift += kSlotBits)
    sort_by_digit(&entries, &spare, [shift](const BulkEntry& e) { return e.neighbour >> shift; });
  for (uint32_t shift = 0; (types >> shift) != 0; shift += kSlotBits)
    sort_by_digit(&entries, &spare, [shift](const BulkEntry& e) -> uint32_t { return e.type >> shift; });
  sort_by_digit(&entries, &spare, [](const BulkEntry& e) -> uint32_t { return e.slot; });
  return entries;
}

template <class T>
void append_object(const T& object, std::string* page) {
  page->append(reinterpret_cast<const char*>(&object), sizeof(object));
}

void append_id_arrays(BulkEntries entries, std::string* page) {
  const size_t n = entries.size();
  page->resize(page->size() + 8 * n);
  char* at = page->data() + page->size() - 8 * n;
  for (size_t i = 0; i < n; ++i) {
    std::memcpy(at + 4 * i, &entries[i].neighbour, 4);
    std::memcpy(at + 4 * (n + i), &entries[i].relationship, 4);
  }
}

bool has_consecutive_ids(BulkEntries group) {
  const auto gap = [](const BulkEntry& a, const BulkEntry& b) { return b.relationship != a.relationship + 1; };
  return std::ranges::adjacent_find(group, gap) == group.end();
}

// Groups of this many entries or more are spilled, by the rules of AdjacencyWriter.
size_t spill_threshold(std::vector<BulkEntries> groups) {
  size_t bytes = kRunDirectoryBytes, threshold = SIZE_MAX;
  for (BulkEntries group : groups) bytes += sizeof(AdjacencyGroup) + 8 * group.size();
  std::erase_if(groups, [](BulkEntries group) { return group.size() <= kUnspillEntries; });
  std::sort(groups.begin(), groups.end(), [](BulkEntries a, BulkEntries b) { return a.size() > b.size(); });
  for (BulkEntries group : groups) {
    if (sizeof(AdjacencyGroup) + 8 * group.size() <= kSpillBytes && bytes <= kMaxRunPageBytes) break;
    threshold = group.size();
    bytes -= 8 * (group.size() - 1);
  }
  return threshold;
}

void add_hub_leaves(NodeId node, BulkEntries group, BlockAdjacency* out) {
  for (size_t from = 0; from < group.size(); from += kHubLeafEntries) {
    const BulkEntries part = group.subspan(from, std::min<size_t>(kHubLeafEntries, group.size() - from));
    std::string leaf;
    append_object(HubLeaf{static_cast<uint32_t>(part.size()), 0}, &leaf);
    append_id_arrays(part, &leaf);
    const BulkEntry first = from == 0 ? BulkEntry{} : part.front();
    out->hub_leaves.emplace_back(HubKey(node, part.front().type, first.neighbour, first.relationship), std::move(leaf));
  }
}

void add_adjacency_page(NodeId first_node, const std::vector<BulkEntries>& groups, bool may_pack, BlockAdjacency* out) {
  const size_t threshold = spill_threshold(groups);
  std::string page(kRunDirectoryBytes, '\0');
  std::array<uint32_t, kRunNodes + 1> offsets;
  offsets.fill(kRunDirectoryBytes);
  for (BulkEntries group : groups) {
    const NodeId node = first_node + group.front().slot;
    const TypeId type = group.front().type;
    const auto count = static_cast<uint32_t>(group.size());
    out->groups.push_back({node, type, count});
    if (count >= threshold) {
      append_object(AdjacencyGroup::of(type, AdjacencyGroup::kSpilled), &page);
      append_object(uint64_t{count}, &page);
      add_hub_leaves(node, group, out);
    } else if (may_pack && has_consecutive_ids(group)) {
      append_object(AdjacencyGroup::consecutive_from(group.front().relationship, type, count), &page);
      for (const BulkEntry& entry : group) append_object(entry.neighbour, &page);
    } else {
      append_object(AdjacencyGroup::of(type, count), &page);
      append_id_arrays(group, &page);
    }
    std::fill(offsets.begin() + node % kRunNodes + 1, offsets.end(), static_cast<uint32_t>(page.size()));
  }
  std::memcpy(page.data(), offsets.data(), sizeof(offsets));
  out->pages.emplace_back(adjacency_page(out->groups.back().node), std::move(page));
}

}  // namespace

BlockAdjacency build_adjacency(uint64_t block, Direction direction, BulkEntries unsorted, bool may_pack) {
  const std::vector<BulkEntry> entries = sorted_bulk_entries(unsorted);
  const NodeId first_node = block << kSlotBits;
  BlockAdjacency out{.direction = direction};
  for (const BulkEntry& e : entries) {
    out.adjacency_sum += adjacency_item(first_node + e.slot, e.type, e.neighbour, e.relationship);
    if (direction == Direction::kOutgoing)
      out.relationships_sum += relationship_item(e.relationship, e.type, first_node + e.slot, e.neighbour);
  }
  std::vector<BulkEntries> groups;  // of the current page
  for (auto from = entries.begin(); from != entries.end();) {
    const auto to = std::find_if(from, entries.end(),
                                 [&](const BulkEntry& e) { return e.slot != from->slot || e.type != from->type; });
    groups.emplace_back(from, to);
    if (to == entries.end() || adjacency_page(to->slot) != adjacency_page(from->slot)) {
      add_adjacency_page(first_node, groups, may_pack && direction == Direction::kOutgoing, &out);
      groups.clear();
    }
    from = to;
  }
  return out;
}

}  // namespace graft::graph
