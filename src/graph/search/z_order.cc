#include "graph/search/z_order.h"

#include <algorithm>
#include <cmath>

namespace graft::graph {
namespace {

constexpr uint32_t kCartesian3dSrid = 9157;

struct ZGrid {
  unsigned dimensions;
  int bits, fraction_bits;  // of each coordinate
};
ZGrid grid_of(const Point& point) { return point.srid == kCartesian3dSrid ? ZGrid{3, 42, 14} : ZGrid{2, 63, 24}; }

uint64_t grid_cell(double coordinate, const ZGrid& grid) {
  if (std::isnan(coordinate)) return 0;
  const int64_t half = int64_t{1} << (grid.bits - 1);
  const auto edge = static_cast<double>(half);
  const double cell = std::clamp(std::floor(std::ldexp(coordinate, grid.fraction_bits)), -edge, edge);
  return static_cast<uint64_t>(std::min(static_cast<int64_t>(cell), half - 1) + half);
}

ZCode spread_bits(uint64_t cell, const ZGrid& grid) {
  ZCode code = 0;
  for (int bit = grid.bits; bit-- > 0;) code = code << grid.dimensions | (cell >> bit & 1);
  return code;
}

}  // namespace

ZCode z_code(const Point& point) {
  const ZGrid grid = grid_of(point);
  const double coordinates[] = {point.x, point.y, point.z};
  ZCode code = 0;
  for (unsigned d = 0; d < grid.dimensions; ++d) code |= spread_bits(grid_cell(coordinates[d], grid), grid) << d;
  return code;
}

ZBox::ZBox(const Point& low, const Point& high)
    : first_(z_code(low)), last_(z_code(high)), dimensions_(grid_of(low).dimensions) {
  for (unsigned d = 0; d < dimensions_; ++d) masks_[d] = spread_bits(UINT64_MAX, grid_of(low)) << d;
}

bool ZBox::contains(ZCode code) const {
  return std::ranges::all_of(
      masks_, [&](ZCode mask) { return (code & mask) >= (first_ & mask) && (code & mask) <= (last_ & mask); });
}

// BIGMIN of Tropf and Herzog (1981). The box is halved bit by bit, and the half on the side of `outside` is kept.
ZCode ZBox::next_inside(ZCode outside) const {
  ZCode low = first_, high = last_, next = last_;
  for (unsigned place = 8 * sizeof(ZCode); place-- > 0;) {
    const ZCode bit = ZCode{1} << place;
    const bool above = (outside & bit) != 0;
    if (((low ^ high) & bit) == 0) {
      if (((low ^ outside) & bit) != 0) return above ? next : low;
      continue;
    }
    const ZCode lower_bits = masks_[place % dimensions_] & (bit - 1), upper_half = (low & ~lower_bits) | bit;
    if (above) {
      low = upper_half;
    } else {
      next = upper_half;
      high = (high | lower_bits) & ~bit;
    }
  }
  return next;
}

}  // namespace graft::graph
