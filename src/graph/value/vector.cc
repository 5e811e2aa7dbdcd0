#include "graph/value/vector.h"

#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <limits>

#include <fmt/format.h>

#include "graph/value/number_array.h"

namespace graft::graph {
namespace {

// The first name of each type is the normal one.
constexpr std::string_view kCoordinateNames[][4] = {
    {"INTEGER8", "INT8"}, {"INTEGER16", "INT16"}, {"INTEGER32", "INT32"}, {"INTEGER", "INT", "INTEGER64", "INT64"},
    {"FLOAT32"},          {"FLOAT", "FLOAT64"},
};

int64_t sign_extended(uint64_t bits, size_t bytes) {
  const size_t unused = 64 - 8 * bytes;
  return static_cast<int64_t>(bits << unused) >> unused;
}

template <class Word>
Word word_at(std::string_view bytes, size_t i) {
  Word word = 0;
  std::memcpy(&word, bytes.data() + i * sizeof(Word), sizeof(Word));
  return static_cast<Word>(__builtin_bswap64(word) >> (64 - 8 * sizeof(Word)));
}

std::optional<uint64_t> coordinate_bits(const Value& item, CoordinateType type) {
  if (!item.is_number() || !std::isfinite(item.as_number())) return std::nullopt;
  const double number = item.as_number();
  if (type == CoordinateType::kFloat64) return std::bit_cast<uint64_t>(number);
  if (type == CoordinateType::kFloat32) {
    if (std::abs(number) > std::numeric_limits<float>::max()) return std::nullopt;
    return std::bit_cast<uint32_t>(static_cast<float>(number));
  }
  const bool is_float = item.type() == ValueType::kFloat;
  if (is_float && std::abs(number) >= 0x1p63) return std::nullopt;
  const int64_t integer = is_float ? static_cast<int64_t>(number) : item.as_integer();
  if (sign_extended(static_cast<uint64_t>(integer), coordinate_bytes(type)) != integer) return std::nullopt;
  return integer;
}

// A number, or else the text.
Value coordinate_of_text(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  const std::from_chars_result whole{text.end(), std::errc()};
  if (int64_t integer = 0; std::from_chars(text.begin(), text.end(), integer) == whole) return Value::integer(integer);
  if (double number = 0; std::from_chars(text.begin(), text.end(), number) == whole) return Value::floating(number);
  return Value::string(text.substr(0, 40));
}

}  // namespace

std::string_view coordinate_type_name(CoordinateType type) { return kCoordinateNames[static_cast<size_t>(type)][0]; }

std::optional<CoordinateType> coordinate_type_named(std::string_view name) {
  for (size_t i = 0; i < std::size(kCoordinateNames) && !name.empty(); ++i) {
    for (const std::string_view known : kCoordinateNames[i])
      if (known == name) return static_cast<CoordinateType>(i);
  }
  return std::nullopt;
}

bool Vector::is_valid() const {
  if (type > CoordinateType::kFloat64 || bytes.empty() || bytes.size() % coordinate_bytes(type) != 0) return false;
  const size_t count = dimension();
  if (count > kMaxVectorDimensions) return false;
  for (size_t i = 0; type >= CoordinateType::kFloat32 && i < count; ++i)
    if (!std::isfinite(coordinate(i).as_float())) return false;
  return true;
}

size_t Vector::dimension() const { return bytes.size() / coordinate_bytes(type); }

Value Vector::coordinate(size_t i) const {
  switch (type) {
    case CoordinateType::kInteger8: return Value::integer(sign_extended(word_at<uint8_t>(bytes, i), 1));
    case CoordinateType::kInteger16: return Value::integer(sign_extended(word_at<uint16_t>(bytes, i), 2));
    case CoordinateType::kInteger32: return Value::integer(sign_extended(word_at<uint32_t>(bytes, i), 4));
    case CoordinateType::kInteger64: return Value::integer(static_cast<int64_t>(word_at<uint64_t>(bytes, i)));
    case CoordinateType::kFloat32: return Value::floating(std::bit_cast<float>(word_at<uint32_t>(bytes, i)));
    case CoordinateType::kFloat64: break;
  }
  return Value::floating(std::bit_cast<double>(word_at<uint64_t>(bytes, i)));
}

List Vector::coordinates() const {
  List all(dimension());
  for (size_t i = 0; i < all.size(); ++i) all[i] = coordinate(i);
  return all;
}

std::string Vector::type_text() const {
  return fmt::format("VECTOR<{} NOT NULL>({})", coordinate_type_name(type), dimension());
}

Result<Value> make_vector(const List& coordinates, CoordinateType type) {
  if (coordinates.empty() || coordinates.size() > kMaxVectorDimensions)
    return Error{ErrorCode::kArgument,
                 fmt::format("A vector has 1 to {} dimensions, not {}", kMaxVectorDimensions, coordinates.size())};
  std::string bytes;
  for (const Value& item : coordinates) {
    const std::optional<uint64_t> bits = coordinate_bits(item, type);
    if (!bits)
      return Error{ErrorCode::kArgument, fmt::format("A coordinate must be a finite number in the range of {}, not {}",
                                                     coordinate_type_name(type), to_text(item))};
    for (size_t i = coordinate_bytes(type); i-- > 0;) bytes.push_back(static_cast<char>(*bits >> (8 * i)));
  }
  return Value::vector({type, bytes});
}

Result<Value> parse_vector(std::string_view text, CoordinateType type) {
  if (!text.starts_with('[') || !text.ends_with(']'))
    return Error{ErrorCode::kArgument, "The text of a vector is a list of numbers, such as '[1, 2.5]'"};
  List coordinates;
  for (size_t at = 1; at < text.size() && coordinates.size() <= kMaxVectorDimensions;) {
    const size_t end = std::min(text.find(',', at), text.size() - 1);
    coordinates.push_back(coordinate_of_text(text.substr(at, end - at)));
    at = end + 1;
  }
  return make_vector(coordinates, type);
}

Value vector_as_list(const Value& value) {
  if (value.type() != ValueType::kVector) return value;
  const NumberArray numbers = numbers_in(value);
  return numbers.has_floats() ? packed_list(numbers) : Value::list(value.as_vector().coordinates());
}

}  // namespace graft::graph
