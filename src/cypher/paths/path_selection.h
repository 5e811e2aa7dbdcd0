#pragma once

#include <cstdint>

namespace graft::cypher {

// Says which paths to return for each pair of start node and end node.
struct PathSelection {
  enum Kind : uint8_t { kAll, kShortest, kShortestGroups };  // a group: all paths of one length
  Kind kind = kAll;
  uint64_t count = 1;
  bool one_end = false;      // any one end is enough
  bool nearest_end = false;  // any one of the ends with the shortest paths is enough
  bool round_trips = true;   // false: between a node and itself there is at most the empty path
  // The search does this much work for each unit that it spends on listing all paths instead (path_table.h).
  uint32_t work_per_listing = 8;

  bool operator==(const PathSelection&) const = default;
  // kAll between known ends: only the first paths may be wanted, and short ones need the least search.
  bool short_first = false;
};

}  // namespace graft::cypher
