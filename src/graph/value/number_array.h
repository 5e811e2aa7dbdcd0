#pragma once

// Numbers that lie side by side: those of a packed list of floats, or the coordinates of a VECTOR. Embeddings pass
// through the server in this form, without a Value for each number.

#include <cstddef>
#include <cstring>
#include <type_traits>

#include "graph/value/value.h"
#include "graph/value/vector.h"

namespace graft::graph {

// A view of bytes that belong to a Value or to a page. The bytes have no alignment.
struct NumberArray {
  const char* data = nullptr;
  size_t size = 0;
  CoordinateType type = CoordinateType::kFloat64;  // a list has kFloat32 or kFloat64
  bool is_vector = false;                          // the numbers of a VECTOR are big-endian

  template <class Float>
  static NumberArray of(const Float* numbers, size_t size) {
    return {reinterpret_cast<const char*>(numbers), size, kTypeOf<Float>};
  }
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the dimension gives the size
  static NumberArray of(const Vector& vector) { return {vector.bytes.data(), vector.dimension(), vector.type, true}; }
  template <class Float>
  static constexpr CoordinateType kTypeOf =
      std::is_same_v<Float, float> ? CoordinateType::kFloat32 : CoordinateType::kFloat64;

  bool empty() const { return size == 0; }
  bool has_floats() const { return type >= CoordinateType::kFloat32; }
  size_t bytes() const { return size * coordinate_bytes(type); }
  double operator[](size_t i) const {
    if (is_vector) return Vector{type, {data, bytes()}}.coordinate(i).as_number();
    return type == CoordinateType::kFloat32 ? load<float>(data, i) : load<double>(data, i);
  }
  // Calls visit(index, number) for all numbers. Faster than operator[].
  template <class Visit>
  void for_each(Visit visit) const {
    const auto loop = [&visit, count = size](const auto number_at) {
      for (size_t i = 0; i < count; ++i) visit(i, double{number_at(i)});
    };
    if (is_vector) loop([this](size_t i) { return (*this)[i]; });
    else if (type == CoordinateType::kFloat32) loop([at = data](size_t i) { return load<float>(at, i); });
    else loop([at = data](size_t i) { return load<double>(at, i); });
  }

 private:
  template <class Float>
  static Float load(const char* at, size_t i) {
    Float number = 0;
    std::memcpy(&number, at + i * sizeof(Float), sizeof(Float));
    return number;
  }
};

// The packed list of number_at(0), number_at(1), ..., each converted to Float. size is above 0.
template <class Float, class NumberAt>
Value make_packed_list(size_t size, NumberAt number_at) {
  char* bytes = nullptr;
  Value list = Value::packed(size, NumberArray::kTypeOf<Float>, &bytes);
  char* const first = bytes;
  for (size_t i = 0; i < size; ++i) {
    const auto number = static_cast<Float>(number_at(i));
    std::memcpy(first + i * sizeof(Float), &number, sizeof(Float));
  }
  return list;
}

// A list of floats with a copy of the numbers, which must not be empty.
Value packed_list(const NumberArray& numbers);
// Equals Value::list(items), and is packed if all items are floats.
Value packed_if_floats(List items);

// The numbers of a packed list or a VECTOR. Empty for every other value.
NumberArray numbers_in(const Value& value);
// Also accepts any other list of numbers. *converted then receives a packed list, to which the result refers.
NumberArray numbers_in(const Value& value, Value* converted);

}  // namespace graft::graph
