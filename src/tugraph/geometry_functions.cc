#include "tugraph/geometry_functions.h"

#include <fmt/core.h>

#include <cmath>
#include <numbers>

#include "base/hypot.h"
#include "cypher/functions/spatial.h"

namespace graft::cypher {
namespace {

using graph::Geometry;
using graph::GeometryKind;
using graph::Value;

uint32_t srid_argument(Arguments args, size_t at) {
  const int64_t srid = at < args.size() ? args[at].as_integer() : graph::kEarthSrid;
  if (srid != graph::kEarthSrid && srid != graph::kPlaneSrid)
    throw_error(ErrorCode::kArgument, fmt::format("The SRID is {}: use 4326 (the earth) or 7203 (a plane)", srid));
  return static_cast<uint32_t>(srid);
}

template <GeometryKind kind, bool binary>
Value parsed_geometry(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string();
  context.room_for(text.size() * 12);  // "0 0," becomes 16 bytes and 32 digits
  const uint32_t srid = srid_argument(args, 1);
  const std::optional<Geometry> geometry = binary ? graph::parse_wkb(text, srid) : graph::parse_wkt(text, srid);
  if (geometry && geometry->kind == kind) return graph::geometry_value(*geometry);
  throw_error(ErrorCode::kArgument,
              fmt::format("The text is no {} of two dimensions in {}{}", graph::geometry_name(kind),
                          binary ? "hexadecimal WKB" : "WKT",
                          srid == graph::kEarthSrid ? ", with longitudes up to 180 and latitudes up to 90" : ""));
}

// A point of the plane is (x, y, 1), one of the earth a unit vector. In both, an edge lies in the plane through its
// ends and the origin, so the same products tell on which side of it a point is.
struct SpaceVector {
  double x, y, z;
  double dot(const SpaceVector& o) const { return x * o.x + y * o.y + z * o.z; }
  SpaceVector cross(const SpaceVector& o) const { return {y * o.z - z * o.y, z * o.x - x * o.z, x * o.y - y * o.x}; }
  SpaceVector plus(const SpaceVector& o) const { return {x + o.x, y + o.y, z + o.z}; }
  double length() const { return std::hypot(x, y, z); }
};

struct ShapeEdge {
  SpaceVector from, to;
  double side_of(const SpaceVector& p) const { return from.cross(to).dot(p); }
  // The last condition excludes arcs whose circles cross on the far side of the earth.
  bool crosses(const ShapeEdge& o) const {
    const double a = side_of(o.from), b = side_of(o.to), c = o.side_of(from), d = o.side_of(to);
    return a * b < 0 && c * d < 0 && a * c < 0;
  }
};

SpaceVector in_space(const graph::Coordinate& c, bool earth) {
  if (!earth) return {c.x, c.y, 1};
  const double longitude = c.x * std::numbers::pi / 180, latitude = c.y * std::numbers::pi / 180;
  return {std::cos(latitude) * std::cos(longitude), std::cos(latitude) * std::sin(longitude), std::sin(latitude)};
}

// A point is an edge of length 0.
std::vector<ShapeEdge> edges_of_shape(const Geometry& shape) {
  const bool earth = shape.srid == graph::kEarthSrid;
  std::vector<ShapeEdge> edges;
  for (const std::vector<graph::Coordinate>& part : shape.parts) {
    const size_t step = part.size() == 1 ? 0 : 1;
    for (size_t i = step; i < part.size(); ++i)
      edges.push_back({in_space(part[i - step], earth), in_space(part[i], earth)});
  }
  return edges;
}

double distance_in_plane(const SpaceVector& p, const ShapeEdge& edge) {
  const double dx = edge.to.x - edge.from.x, dy = edge.to.y - edge.from.y;
  const double px = p.x - edge.from.x, py = p.y - edge.from.y, square = dx * dx + dy * dy;
  const double along = square == 0 ? 0 : std::clamp((px * dx + py * dy) / square, 0.0, 1.0);
  return std::hypot(px - along * dx, py - along * dy);
}

double distance_on_earth(const SpaceVector& p, const ShapeEdge& edge) {
  const auto angle_to = [&](const SpaceVector& q) { return std::atan2(p.cross(q).length(), p.dot(q)); };
  double angle = std::min(angle_to(edge.from), angle_to(edge.to));
  const SpaceVector normal = edge.from.cross(edge.to);
  constexpr double kShortestArc = 1e-12;  // below it, the normal consists of rounding errors
  if (normal.length() > kShortestArc && edge.from.cross(p).dot(normal) > 0 && p.cross(edge.to).dot(normal) > 0)
    angle = std::min(angle, std::asin(std::min(1.0, std::fabs(p.dot(normal)) / normal.length())));
  return kEarthRadiusMetres * angle;
}

// Counts the edges that a ray from p crosses. On the earth the polygon is taken to lie within a hemisphere.
bool polygon_contains(const std::vector<ShapeEdge>& edges, const SpaceVector& p, bool earth) {
  SpaceVector ahead{1, 0, 0};  // in the plane: the point at infinity
  if (earth) {
    SpaceVector centre{0, 0, 0};
    for (const ShapeEdge& edge : edges) centre = centre.plus(edge.from);
    if (centre.dot(p) <= 0) return false;
    ahead = centre.cross(std::fabs(centre.z) < centre.length() / 2 ? SpaceVector{0, 0, 1} : ahead);
  }
  const ShapeEdge ray{p, ahead};
  bool inside = false;
  for (const ShapeEdge& edge : edges) {
    const bool starts_left = ray.side_of(edge.from) > 0;
    if (starts_left != (ray.side_of(edge.to) > 0) && (edge.side_of(p) < 0) == starts_left) inside = !inside;
  }
  return inside;
}

}  // namespace

Value point_of_coordinates(QueryContext& context, Arguments args) {
  const Value map = Value::map({{"x", args[0]}, {"y", args[1]}, {"srid", Value::integer(srid_argument(args, 2))}});
  return builtin_function("point")->call(context, {&map, 1});
}

double geometry_distance(QueryContext& context, const Geometry& a, const Geometry& b) {
  const bool earth = a.srid == graph::kEarthSrid;
  const std::vector<ShapeEdge> first = edges_of_shape(a), second = edges_of_shape(b);
  if ((a.kind == GeometryKind::kPolygon && polygon_contains(first, second[0].from, earth)) ||
      (b.kind == GeometryKind::kPolygon && polygon_contains(second, first[0].from, earth)))
    return 0;
  const auto between = earth ? distance_on_earth : distance_in_plane;
  double least = HUGE_VAL;
  for (const ShapeEdge& e : first) {
    for (const ShapeEdge& f : second) {
      context.tick();
      if (e.crosses(f)) return 0;
      least = std::min({least, between(e.from, f), between(e.to, f), between(f.from, e), between(f.to, e)});
    }
  }
  return least;
}

void add_geometry_functions(FunctionTable& t) {
  const auto add = [&](const std::string& name, const std::string& result, ScalarFunction text, ScalarFunction binary) {
    const std::string rest = "(text :: STRING, srid = 4326 :: INTEGER) :: " + result;
    t.scalar(name + "wkt" + rest, "Spatial", text, "Makes a " + name + " from well-known text.");
    t.scalar(name + "wkb" + rest, "Spatial", binary, "Makes a " + name + " from well-known binary, in hexadecimal.");
  };
  using enum GeometryKind;
  add("point", "POINT", parsed_geometry<kPoint, false>, parsed_geometry<kPoint, true>);
  add("linestring", "STRING", parsed_geometry<kLineString, false>, parsed_geometry<kLineString, true>);
  add("polygon", "STRING", parsed_geometry<kPolygon, false>, parsed_geometry<kPolygon, true>);
}

}  // namespace graft::cypher
