#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/raft_node.h"

namespace graft::replication {

// A version's position in the cluster's history, as encoded in a bookmark.
struct Position {
  std::string cluster;  // id, 32 hex digits
  uint64_t epoch = 0;
  raft::LogIndex index = 0;
  std::string bookmark() const;  // graft:<cluster>:<epoch>:<index>
  // This one, or the newest of the bookmarks if they are valid and it is later. For work that has not waited for its
  // client's bookmarks: a driver replaces them with the one in the answer, so that must not be older.
  Position not_before(const std::vector<std::string>& bookmarks) const;
};
// kBookmark: not one of ours.
Result<Position> parse_bookmark(std::string_view text);
// The highest log index among the bookmarks; 0: there are none. kBookmark: one is malformed, or its cluster or epoch
// differs from `here`.
Result<raft::LogIndex> newest_bookmark(const std::vector<std::string>& bookmarks, const Position& here);

}  // namespace graft::replication
