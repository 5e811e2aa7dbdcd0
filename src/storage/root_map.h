#pragma once

// The roots of a version other than root 0: a persistent radix tree. Copying it copies one pointer, and the first
// change of a root copies the path to it. It keeps no pages alive.

#include <functional>
#include <memory>
#include <vector>

#include "base/checksum.h"
#include "storage/root.h"

namespace graft::storage {

class RootMap {
 public:
  const Root* find(RootNo number) const;  // null: absent
  // Found or added, and owned by the fork with this stamp. It keeps its address while that fork has the map.
  Root& for_write(RootNo number, VersionNo stamp);
  void erase(RootNo number, VersionNo stamp);

  // The roots from `from` on, ascending, until visit returns false.
  using Visit = std::function<bool(RootNo, const Root&)>;
  void for_each(RootNo from, const Visit& visit) const;
  // The roots that the two maps do not share, ascending. Takes time in proportion to their number.
  std::vector<RootNo> differences(const RootMap& other) const;
  // The sum of `term` over all roots. Partial sums are kept in the shared nodes, so only what has changed is visited.
  // For sealed versions only, and always with the same function. Any thread.
  using Term = std::function<Sum128(RootNo, const Root&)>;
  Sum128 sum(const Term& term) const;

 private:
  struct Node;
  std::shared_ptr<Node> top_;
};

}  // namespace graft::storage
