#include "cypher/executor/seek/search_area.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>

#include "cypher/functions/spatial.h"

namespace graft::cypher {
namespace {

constexpr double kInfiniteCoordinate = std::numeric_limits<double>::infinity();
constexpr double kRoundingMargin = 1.000001;
constexpr uint32_t kGlobeSrid = 4326, kGlobeWithHeightSrid = 4979;

bool is_geographic(uint32_t srid) { return srid == kGlobeSrid || srid == kGlobeWithHeightSrid; }

graph::PointBox whole_space(uint32_t srid) {
  return {{srid, -kInfiniteCoordinate, -kInfiniteCoordinate, -kInfiniteCoordinate},
          {srid, kInfiniteCoordinate, kInfiniteCoordinate, kInfiniteCoordinate}};
}

std::vector<graph::PointBox> split_at_date_line(const graph::PointBox& box) {
  if (!is_geographic(box.low.srid) || box.low.x <= box.high.x) return {box};
  std::vector<graph::PointBox> sides{box, box};
  sides[0].high.x = kInfiniteCoordinate;
  sides[1].low.x = -kInfiniteCoordinate;
  return sides;
}

graph::PointBox box_on_globe(const graph::Point& centre, double metres) {
  constexpr double kDegree = std::numbers::pi / 180;
  graph::PointBox box = whole_space(centre.srid);
  // Distances are measured at the mean height of two points. The lowest match spans the widest angle.
  const double sphere = kEarthRadiusMetres + (centre.srid == kGlobeWithHeightSrid ? centre.z - metres / 2 : 0);
  if (!(sphere > 0)) return box;
  const double degrees = metres / sphere / kDegree + 1e-9;
  box.low.y = centre.y - degrees;
  box.high.y = centre.y + degrees;
  if (std::abs(centre.y) + degrees >= 90) return box;  // the circle includes a pole
  const double reach = std::asin(std::min(1.0, std::sin(degrees * kDegree) / std::cos(centre.y * kDegree))) / kDegree;
  box.low.x = std::remainder(centre.x - reach, 360);
  box.high.x = std::remainder(centre.x + reach, 360);
  return box;
}

}  // namespace

std::vector<graph::PointBox> boxes_between(const graph::Value& lower_left, const graph::Value& upper_right) {
  if (lower_left.type() != graph::ValueType::kPoint || upper_right.type() != graph::ValueType::kPoint ||
      lower_left.as_point().srid != upper_right.as_point().srid)
    return {};
  return split_at_date_line({lower_left.as_point(), upper_right.as_point()});
}

std::vector<graph::PointBox> boxes_around(const graph::Value& centre, const graph::Value& radius) {
  if (centre.type() != graph::ValueType::kPoint || !radius.is_number() || !(radius.as_number() >= 0)) return {};
  const graph::Point c = centre.as_point();
  const double r = radius.as_number() * kRoundingMargin;
  if (std::isinf(r)) return {whole_space(c.srid)};
  if (is_geographic(c.srid)) return split_at_date_line(box_on_globe(c, r));
  return {graph::PointBox{{c.srid, c.x - r, c.y - r, c.z - r}, {c.srid, c.x + r, c.y + r, c.z + r}}};
}

}  // namespace graft::cypher
