#pragma once

// A family is a set of roots that may share pages, because one was copied from another (ADR 0028). A root's floor is
// the newest version whose pages the root may share. A place is a position in a page map: table, page number and level.
//
// Invariants
//  S1  A shared page or map node has the same place in all roots that reference it, and those roots belong to one
//      family. Finding the other references therefore takes one look-up in each root of the family.
//  S2  Every page or map node that a root shares was created at or before the root's floor. A floor never decreases.
//  S3  A shared page or map node is never modified, not even by appending.
//  S4  A page's heap copy and its extent in the file have separate lifetimes. A reference to the heap copy keeps both
//      alive; a reference to the extent keeps only the extent alive.

#include <optional>
#include <span>
#include <vector>

#include "storage/page_map.h"
#include "storage/types.h"

namespace graft::storage {

struct Version;

// Maps the roots of one version to their families and floors. Immutable once the version is sealed.
class Families {
 public:
  struct Member {
    RootNo root = 0;
    RootNo family = 0;  // identifies the family within this Families object only
    VersionNo floor = 0;
  };

  explicit Families(std::vector<Member> members = {});

  const std::vector<Member>& members() const { return by_root_; }
  VersionNo floor_of(RootNo root) const;                 // 0 if the root has no family
  std::span<const Member> family_of(RootNo root) const;  // sorted, including `root`; empty if it has no family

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

uint64_t slot_at(const FileMap& file, const Root& root, const Place& place);  // 0 if the place is empty

// Returns the highest-numbered root below `end`, other than `root`, that also references the page or map node `slot` at
// `place`.
std::optional<RootNo> other_holder(const FileMap& file, const Version& version, RootNo root, const Place& place,
                                   uint64_t slot, RootNo end);

}  // namespace graft::storage
