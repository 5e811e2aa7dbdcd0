#pragma once

// Points, line strings and polygons in the formats of OGC Simple Features: well-known text (WKT) and binary (WKB).
// Cypher has no type for the last two, so their values are strings: the extended binary form (EWKB, which includes the
// SRID) in hexadecimal digits, as TuGraph shows them.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/value/value.h"

namespace graft::graph {

inline constexpr uint32_t kPlaneSrid = 7203, kEarthSrid = 4326;

enum class GeometryKind : uint8_t { kPoint = 1, kLineString, kPolygon };  // WKB's numbers

struct Coordinate {
  double x = 0, y = 0;  // on the earth: longitude and latitude
  bool operator==(const Coordinate&) const = default;
};

struct Geometry {
  GeometryKind kind = GeometryKind::kPoint;
  uint32_t srid = kEarthSrid;
  // A point or a line string has one part. A polygon's parts are closed rings: its outline, and then its holes.
  std::vector<std::vector<Coordinate>> parts;
};

std::string_view geometry_name(GeometryKind kind);  // "POINT", "LINESTRING", "POLYGON"

// Both return nullopt if the geometry is malformed, has too few points, lies outside the globe, or has an unsupported
// SRID.
std::optional<Geometry> parse_wkt(std::string_view text, uint32_t srid);
// An SRID inside an EWKB overrides `srid`.
std::optional<Geometry> parse_wkb(std::string_view hex, uint32_t srid);

Value geometry_value(const Geometry& geometry);
std::optional<Geometry> geometry_of(const Value& value);

}  // namespace graft::graph
