#pragma once

// The adjacency pages (pages/adjacency.h) of one block of nodes, built from all of its entries at once.

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "graph/pages/adjacency.h"

namespace graft::graph {

// A relationship as one of its ends sees it.
struct BulkEntry {
  uint32_t slot : kSlotBits;  // of that end
  uint32_t type : 32 - kSlotBits;
  uint32_t neighbour, relationship;
};

struct BlockAdjacency {
  struct Group {
    NodeId node;
    TypeId type;
    uint32_t count;
  };
  Direction direction = Direction::kOutgoing;
  std::vector<Group> groups;
  std::vector<std::pair<storage::PageNo, std::string>> pages;
  std::vector<std::pair<HubKey, std::string>> hub_leaves;
  Sum128 adjacency_sum;
  Sum128 relationships_sum;  // only with kOutgoing
};

// entries: at least one, ordered by relationship id. may_pack: outgoing groups may be consecutive ones; among incoming
// ones those would be rare, and cost readers mispredictions. Any thread.
BlockAdjacency build_adjacency(uint64_t block, Direction direction, std::span<const BulkEntry> entries, bool may_pack);

}  // namespace graft::graph
