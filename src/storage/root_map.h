#pragma once

// Holds all roots of a version except root 0, in a persistent (copy-on-write) radix tree. Copying the map copies one
// pointer, and the first change to a root copies the path to that root. The map does not keep pages alive.

#include <functional>
#include <memory>
#include <vector>

#include "base/checksum.h"
#include "storage/root.h"

namespace graft::storage {

class RootMap {
 public:
  const Root* find(RootNo number) const;  // null: absent
  // Finds or adds a root, and makes it writable for the fork whose version number is `stamp`. The reference stays valid
  // while that fork owns the map.
  Root& for_write(RootNo number, VersionNo stamp);
  void erase(RootNo number, VersionNo stamp);

  // Visits the roots numbered `from` or higher in ascending order, until `visit` returns false.
  using Visit = std::function<bool(RootNo, const Root&)>;
  void for_each(RootNo from, const Visit& visit) const;
  // The roots that the two maps do not share, ascending. Takes time in proportion to their number.
  std::vector<RootNo> differences(const RootMap& other) const;
  // The sum of `term` over all roots. Tree nodes cache partial sums, so only changed roots are visited. Call only on
  // sealed versions, and always with the same function. Thread-safe.
  using Term = std::function<Sum128(RootNo, const Root&)>;
  Sum128 sum(const Term& term) const;

 private:
  struct Node;
  std::shared_ptr<Node> top_;
};

}  // namespace graft::storage
