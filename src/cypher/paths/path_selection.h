#pragma once

#include <cstdint>

namespace graft::cypher {

// Which of the paths between each two ends are wanted.
struct PathSelection {
  enum Kind : uint8_t { kAll, kShortest, kShortestGroups };  // a group: all paths of one length
  Kind kind = kAll;
  uint64_t count = 1;
  bool one_end = false;     // any one end is enough
  bool round_trips = true;  // false: between a node and itself there is at most the empty path
};

}  // namespace graft::cypher
