#pragma once

// The Z-order (Morton) curve interleaves the bits of a point's coordinates, so nearby points mostly have nearby codes.
// Coordinates are rounded down to a fixed grid and clamped to its edges. Both steps are monotone: a point inside a box
// has a code inside the box's ZBox. Heights on the globe are ignored.

#include <array>

#include "graph/value/value.h"

namespace graft::graph {

using ZCode = unsigned __int128;

ZCode z_code(const Point& point);

class ZBox {
 public:
  // The corners have the same SRID, and no coordinate of `low` is above that of `high`.
  ZBox(const Point& low, const Point& high);

  ZCode first() const { return first_; }
  ZCode last() const { return last_; }
  bool contains(ZCode code) const;
  // The least code in the box above `outside`, which must lie between first() and last() but not in the box.
  ZCode next_inside(ZCode outside) const;

 private:
  ZCode first_, last_;
  unsigned dimensions_;
  std::array<ZCode, 3> masks_{};  // the bits of each coordinate
};

}  // namespace graft::graph
