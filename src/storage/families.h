#pragma once

// Roots that share pages (ADR 0028).
//
// Invariants
//  S1  A page or map node has the same place in every root that holds it, and those roots are of one family. So whether
//      anybody else holds it is a look-up.
//  S2  What a root shares was made at or before its floor. A floor never falls.
//  S3  Nothing that is shared changes, not even by appending.
//  S4  A heap copy and its extent are two things: a root that names the copy holds both, one that names the extent only
//      that.

#include <optional>
#include <span>
#include <vector>

#include "storage/page_map.h"
#include "storage/types.h"

namespace graft::storage {

struct Version;

// Immutable once its version is sealed.
class Families {
 public:
  struct Member {
    RootNo root = 0;
    RootNo family = 0;  // has no meaning beyond this object
    VersionNo floor = 0;
  };

  explicit Families(std::vector<Member> members = {});

  const std::vector<Member>& members() const { return by_root_; }
  VersionNo floor_of(RootNo root) const;                 // 0: it has no family
  std::span<const Member> family_of(RootNo root) const;  // ascending, with the root itself; empty: it has none

  bool are_joined(RootNo a, RootNo b, VersionNo floor) const;
  Families joined(RootNo a, RootNo b, VersionNo floor) const;

 private:
  const Member* find(RootNo root) const;

  std::vector<Member> by_root_, by_family_;
};

inline Place child_of(const Place& node, uint64_t i) {
  return {node.table, node.first + (i << ((node.level - 1) * kFanoutBits)), node.level - 1};
}
inline Place above(const Place& place, uint32_t level) {
  return {place.table, place.first >> (level * kFanoutBits) << (level * kFanoutBits), level};
}
inline PageNo last_page_of(const Place& place) {
  return place.first + ((PageNo{1} << (place.level * kFanoutBits)) - 1);
}
inline bool is_valid(const Place& place) {
  return place.level <= kMaxDepth && place.first <= kMaxPageNo && above(place, place.level).first == place.first;
}

uint64_t slot_at(const FileMap& file, const Root& root, const Place& place);  // 0: nothing is there

// The highest-numbered other root below `end` that holds what `root` has at the place.
std::optional<RootNo> other_holder(const FileMap& file, const Version& version, RootNo root, const Place& place,
                                   uint64_t slot, RootNo end);

}  // namespace graft::storage
