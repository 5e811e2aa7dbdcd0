#pragma once

// Values of the type VECTOR: 1 to 4,096 finite numbers of one type (Cypher 25, "Vectors"; Bolt 6.0).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::graph {

inline constexpr int64_t kMaxVectorDimensions = 4096;

// The numbers are stored.
enum class CoordinateType : uint8_t { kInteger8, kInteger16, kInteger32, kInteger64, kFloat32, kFloat64 };

constexpr size_t coordinate_bytes(CoordinateType type) {
  return type == CoordinateType::kFloat32 ? 4 : type == CoordinateType::kFloat64 ? 8 : 1u << static_cast<int>(type);
}
std::string_view coordinate_type_name(CoordinateType type);                  // "FLOAT32"
std::optional<CoordinateType> coordinate_type_named(std::string_view name);  // upper case; synonyms too

// A view of a vector; the bytes belong to a Value or to the caller.
struct Vector {
  CoordinateType type;
  std::string_view bytes;  // the coordinates, big-endian as in Bolt

  bool is_valid() const;  // safe on any content; the rest needs a valid vector
  size_t dimension() const;
  Value coordinate(size_t i) const;  // an integer or a float
  List coordinates() const;
  std::string type_text() const;  // "VECTOR<FLOAT32 NOT NULL>(3)"
};

// Floats are truncated for integer types. kArgument: an item is no number or out of range, or their count is.
Result<Value> make_vector(const List& coordinates, CoordinateType type);
Result<Value> parse_vector(std::string_view text, CoordinateType type);  // "[1, 2.5]"

// A vector's coordinates as a list; any other value as it is.
Value vector_as_list(const Value& value);

}  // namespace graft::graph
