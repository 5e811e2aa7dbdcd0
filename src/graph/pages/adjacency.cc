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

uint32_t EntryArrays::lower_bound(NodeId to, RelationshipId over) const {
  uint32_t low = 0, high = count;
  while (low < high) {
    uint32_t middle = (low + high) / 2;
    uint64_t n = neighbour(middle);
    if (n < to || (n == to && relationship(middle) < over)) low = middle + 1;
    else high = middle;
  }
  return low;
}

}  // namespace graft::graph
