#pragma once

#include <string_view>

#include "graph/value/value.h"

namespace graft::cypher {

inline constexpr double kEarthRadiusMetres = 6'378'140.0;

// point.x, .y, .z, .longitude, .latitude, .height, .crs, .srid. Throws kType for other names and for those that the
// coordinate system lacks.
graph::Value point_component(const graph::Point& point, std::string_view key);

}  // namespace graft::cypher
