#include "graph/value/geometry.h"

#include <algorithm>
#include <bit>
#include <cctype>
#include <charconv>
#include <cmath>

#include "base/work_meter.h"

namespace graft::graph {
namespace {

constexpr uint32_t kWkbHasSrid = 0x20000000;

bool is_valid_part(const Geometry& geometry, const std::vector<Coordinate>& part) {
  const bool on_map = std::ranges::all_of(part, [&](const Coordinate& c) {
    if (geometry.srid == kEarthSrid) return std::fabs(c.x) <= 180 && std::fabs(c.y) <= 90;
    return geometry.srid == kPlaneSrid && std::isfinite(c.x) && std::isfinite(c.y);
  });
  switch (geometry.kind) {
    case GeometryKind::kPoint: return on_map && part.size() == 1;
    case GeometryKind::kLineString: return on_map && part.size() >= 2;
    case GeometryKind::kPolygon: return on_map && part.size() >= 4;
  }
  return false;
}

// Closes the rings of a polygon.
std::optional<Geometry> completed_geometry(Geometry geometry) {
  for (std::vector<Coordinate>& part : geometry.parts) {
    if (geometry.kind == GeometryKind::kPolygon && !part.empty() && part.front() != part.back())
      part.push_back(part.front());
    if (!is_valid_part(geometry, part)) return std::nullopt;
  }
  if (geometry.parts.empty()) return std::nullopt;
  return geometry;
}

class WktReader {
 public:
  explicit WktReader(std::string_view text) : rest_(text) {}

  bool take(std::string_view word) {
    skip_blanks();
    const auto same = [](char a, char b) { return std::toupper(static_cast<unsigned char>(a)) == b; };
    if (!std::ranges::equal(rest_.substr(0, word.size()), word, same)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  bool read_part(std::vector<Coordinate>* part) {
    if (!take("(")) return false;
    do {
      WorkMeter::steps(1);
      Coordinate& c = part->emplace_back();
      if (!read_number(&c.x) || !read_number(&c.y)) return false;
    } while (take(","));
    return take(")");
  }
  bool at_end() {
    skip_blanks();
    return rest_.empty();
  }

 private:
  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }
  bool read_number(double* out) {
    take("+");
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), *out);
    rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return error == std::errc();
  }

  std::string_view rest_;
};

// After a failure all reads give 0.
class WkbReader {
 public:
  explicit WkbReader(std::string_view hex) : rest_(hex) {
    const uint64_t order = read(1);
    ok_ = ok_ && order <= 1;
    little_endian_ = order == 1;
  }
  bool ok() const { return ok_; }
  bool at_end() const { return ok_ && rest_.empty(); }
  uint32_t read_u32() { return static_cast<uint32_t>(read(4)); }
  std::vector<Coordinate> read_part(uint32_t count) {
    std::vector<Coordinate> part;
    for (; count > 0 && ok_; --count) {
      WorkMeter::steps(1);
      const auto x = std::bit_cast<double>(read(8));
      part.push_back({x, std::bit_cast<double>(read(8))});
    }
    return part;
  }

 private:
  uint64_t read(size_t bytes) {
    ok_ = ok_ && rest_.size() >= 2 * bytes;
    if (!ok_) return 0;
    uint64_t bits = 0;
    const std::string_view digits = rest_.substr(0, 2 * bytes);
    ok_ = std::from_chars(digits.data(), digits.data() + digits.size(), bits, 16).ptr == digits.data() + digits.size();
    rest_.remove_prefix(2 * bytes);
    return little_endian_ ? __builtin_bswap64(bits) >> (64 - 8 * bytes) : bits;
  }

  std::string_view rest_;
  bool ok_ = true, little_endian_ = false;
};

void append_wkb_number(uint64_t bits, int bytes, std::string* out) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  for (; bytes > 0; --bytes, bits >>= 8) {
    out->push_back(kDigits[(bits >> 4) & 15]);
    out->push_back(kDigits[bits & 15]);
  }
}

}  // namespace

std::string_view geometry_name(GeometryKind kind) {
  return kind == GeometryKind::kPoint ? "POINT" : kind == GeometryKind::kLineString ? "LINESTRING" : "POLYGON";
}

std::optional<Geometry> parse_wkt(std::string_view text, uint32_t srid) {
  WktReader in(text);
  for (const GeometryKind kind : {GeometryKind::kPoint, GeometryKind::kLineString, GeometryKind::kPolygon}) {
    if (!in.take(geometry_name(kind))) continue;
    Geometry geometry{kind, srid, {}};
    const bool rings = kind == GeometryKind::kPolygon;
    if (rings && !in.take("(")) return std::nullopt;
    do {
      if (!in.read_part(&geometry.parts.emplace_back())) return std::nullopt;
    } while (rings && in.take(","));
    if ((rings && !in.take(")")) || !in.at_end()) return std::nullopt;
    return completed_geometry(std::move(geometry));
  }
  return std::nullopt;
}

std::optional<Geometry> parse_wkb(std::string_view hex, uint32_t srid) {
  WkbReader in(hex);
  const uint32_t type = in.read_u32(), number = type & ~kWkbHasSrid;
  if (number < 1 || number > 3) return std::nullopt;
  Geometry geometry{static_cast<GeometryKind>(number), type == number ? srid : in.read_u32(), {}};
  for (uint32_t parts = geometry.kind == GeometryKind::kPolygon ? in.read_u32() : 1; parts > 0 && in.ok(); --parts) {
    geometry.parts.push_back(in.read_part(geometry.kind == GeometryKind::kPoint ? 1 : in.read_u32()));
    if (geometry.parts.back().empty()) return std::nullopt;
  }
  if (!in.at_end()) return std::nullopt;
  return completed_geometry(std::move(geometry));
}

Value geometry_value(const Geometry& geometry) {
  if (geometry.kind == GeometryKind::kPoint)
    return Value::point({geometry.srid, geometry.parts[0][0].x, geometry.parts[0][0].y, 0});
  std::string hex = "01";  // little-endian
  append_wkb_number(static_cast<uint32_t>(geometry.kind) | kWkbHasSrid, 4, &hex);
  append_wkb_number(geometry.srid, 4, &hex);
  if (geometry.kind == GeometryKind::kPolygon) append_wkb_number(geometry.parts.size(), 4, &hex);
  for (const std::vector<Coordinate>& part : geometry.parts) {
    append_wkb_number(part.size(), 4, &hex);
    for (const Coordinate& c : part) {
      append_wkb_number(std::bit_cast<uint64_t>(c.x), 8, &hex);
      append_wkb_number(std::bit_cast<uint64_t>(c.y), 8, &hex);
    }
  }
  return Value::string(hex);
}

std::optional<Geometry> geometry_of(const Value& value) {
  if (value.type() == ValueType::kString) return parse_wkb(value.as_string(), kEarthSrid);
  if (value.type() != ValueType::kPoint) return std::nullopt;
  const Point point = value.as_point();
  return completed_geometry({GeometryKind::kPoint, point.srid, {{Coordinate{point.x, point.y}}}});
}

}  // namespace graft::graph
