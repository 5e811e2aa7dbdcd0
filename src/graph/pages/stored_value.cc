#include "graph/pages/stored_value.h"

#include <algorithm>

#include <absl/container/fixed_array.h>

#include "base/check.h"
#include "base/codec.h"
#include "graph/pages/column_format.h"
#include "graph/pages/symbol_table.h"
#include "graph/value/number_array.h"

namespace graft::graph {
namespace {

// Far from the numbers of ValueType.
constexpr char kListOfFloat32 = '\xf4', kListOfFloat64 = '\xf8';

// Never a NaN, whose bits the state sums cover.
bool are_exact_as_float32(const NumberArray& floats) {
  for (size_t i = 0; i < floats.size; ++i) {
    if (const double number = floats[i]; static_cast<float>(number) != number) return false;
  }
  return true;
}

template <class Float>
void append_float_list(char tag, const NumberArray& floats, std::string* out) {
  out->push_back(tag);
  if (floats.type == NumberArray::kTypeOf<Float>) {
    out->append(floats.data, floats.bytes());
    return;
  }
  const size_t at = out->size();
  out->resize(at + floats.size * sizeof(Float));
  floats.for_each([bytes = out->data() + at](size_t i, double exact) {
    const auto number = static_cast<Float>(exact);
    std::memcpy(bytes + i * sizeof(Float), &number, sizeof(number));
  });
}

// Faster than decode_value(), which has to expect every type, and malformed input. Returns null unless all items are
// strings of less than 128 bytes.
Value read_string_list(std::string_view encoded) {
  ByteReader in(encoded.substr(1));
  List items(in.varint());
  std::string_view rest = in.raw(in.remaining());
  for (Value& item : items) {
    if (rest[0] != static_cast<char>(ValueType::kString) || (rest[1] & 0x80) != 0) return {};
    const size_t size = static_cast<uint8_t>(rest[1]);
    item = Value::string({rest.data() + 2, size});
    rest.remove_prefix(2 + size);
  }
  return Value::list(std::move(items));
}

Value decode_compressed(const CompressedValue& value, const SymbolTable* symbols) {
  for (size_t at = 64; at < value.codes().size(); at += 64) __builtin_prefetch(value.codes().data() + at);
  absl::FixedArray<char, 4096> buffer(value.plain_size() + CompressedValue::kSlack);
  GRAFT_CHECK(symbols != nullptr && value.decompress(*symbols, buffer.data()));
  const std::string_view plain(buffer.data(), value.plain_size());
  if (value.is_string()) return Value::string(plain);
  Value list = read_string_list(plain);
  return list.is_null() ? StoredValue{plain}.decode() : std::move(list);
}

}  // namespace

void encode_stored(const Value& value, bool may_pack, std::string* out) {
  if (!may_pack || value.type() != ValueType::kList) return encode_value(value, out);
  const auto is_float = [](const Value& item) { return item.type() == ValueType::kFloat; };
  Value converted;
  const bool has_floats = value.is_packed() || std::ranges::all_of(value.items(), is_float);
  const NumberArray floats = has_floats ? numbers_in(value, &converted) : NumberArray();
  if (floats.empty()) encode_value(value, out);
  else if (are_exact_as_float32(floats)) append_float_list<float>(kListOfFloat32, floats, out);
  else append_float_list<double>(kListOfFloat64, floats, out);
}

NumberArray StoredValue::numbers() const {
  if (encoded.empty()) return {};
  const std::string_view rest = encoded.substr(1);
  if (encoded[0] == kListOfFloat32) return {rest.data(), rest.size() / sizeof(float), CoordinateType::kFloat32};
  if (encoded[0] == kListOfFloat64) return {rest.data(), rest.size() / sizeof(double), CoordinateType::kFloat64};
  if (encoded[0] != static_cast<char>(ValueType::kVector)) return {};
  ByteReader in(rest);
  return NumberArray::of(Vector{static_cast<CoordinateType>(in.u8()), in.bytes()});
}

Value StoredValue::decode() const {
  if (encoded.empty()) return Value::from_word(type, bits);
  if (const std::optional<std::string_view> string = text()) return Value::string(*string);
  if (CompressedValue::is_one(encoded)) return decode_compressed(CompressedValue(encoded), symbols);
  if (const NumberArray array = numbers(); !array.empty())
    return array.is_vector ? Value::vector({array.type, {array.data, array.bytes()}}) : packed_list(array);
  std::string_view bytes = encoded;
  Value value;
  GRAFT_CHECK(decode_value(&bytes, &value));
  return value;
}

}  // namespace graft::graph
