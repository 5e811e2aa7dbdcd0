#include "graph/pages/adjacency.h"

#include <cstring>

namespace graft::graph {

HubKey::HubKey(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship) {
  uint64_t n = __builtin_bswap64(node), a = __builtin_bswap64(neighbour), r = __builtin_bswap64(relationship);
  uint32_t t = __builtin_bswap32(type);
  std::memcpy(bytes, &n, 8);
  std::memcpy(bytes + 8, &t, 4);
  std::memcpy(bytes + 12, &a, 8);
  std::memcpy(bytes + 20, &r, 8);
}

uint32_t entry_lower_bound(const char* neighbours, const char* relationships, bool wide, uint32_t count,
                           NodeId neighbour, RelationshipId relationship) {
  uint32_t low = 0, high = count;
  while (low < high) {
    uint32_t middle = (low + high) / 2;
    uint64_t n = load_id(neighbours, wide, middle);
    if (n < neighbour || (n == neighbour && load_id(relationships, wide, middle) < relationship)) low = middle + 1;
    else high = middle;
  }
  return low;
}

}  // namespace graft::graph
