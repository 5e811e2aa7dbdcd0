#include "graph/pages/stored_value.h"

#include <algorithm>

#include <absl/container/fixed_array.h>

#include "base/check.h"
#include "base/codec.h"
#include "graph/pages/column_format.h"
#include "graph/pages/symbol_table.h"

namespace graft::graph {
namespace {

// Far from the numbers of ValueType.
constexpr char kListOfFloat32 = '\xf4', kListOfFloat64 = '\xf8';

// Never a NaN, whose bits the state sums cover.
bool is_exact_as_float32(const Value& item) { return static_cast<float>(item.as_float()) == item.as_float(); }

template <class Float>
void append_float_list(char tag, std::span<const Value> items, std::string* out) {
  out->push_back(tag);
  size_t at = out->size();
  out->resize(at + items.size() * sizeof(Float));
  for (const Value& item : items) {
    const auto number = static_cast<Float>(item.as_float());
    std::memcpy(out->data() + at, &number, sizeof(number));
    at += sizeof(number);
  }
}

template <class Float>
Value read_float_list(std::string_view numbers) {
  List items;
  items.reserve(numbers.size() / sizeof(Float));
  for (; numbers.size() >= sizeof(Float); numbers.remove_prefix(sizeof(Float))) {
    Float number = 0;
    numbers.copy(reinterpret_cast<char*>(&number), sizeof(number));
    items.push_back(Value::floating(number));
  }
  return Value::list(std::move(items));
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
  const std::span<const Value> items = value.items();
  const auto is_float = [](const Value& item) { return item.type() == ValueType::kFloat; };
  if (items.empty() || !std::ranges::all_of(items, is_float)) encode_value(value, out);
  else if (std::ranges::all_of(items, is_exact_as_float32)) append_float_list<float>(kListOfFloat32, items, out);
  else append_float_list<double>(kListOfFloat64, items, out);
}

std::vector<float> StoredValue::packed_floats() const {
  if (encoded.empty() || encoded[0] != kListOfFloat32) return {};
  std::vector<float> numbers((encoded.size() - 1) / sizeof(float));
  encoded.copy(reinterpret_cast<char*>(numbers.data()), numbers.size() * sizeof(float), 1);
  return numbers;
}

Value StoredValue::decode() const {
  if (encoded.empty()) return Value::from_word(type, bits);
  if (const std::optional<std::string_view> string = text()) return Value::string(*string);
  if (CompressedValue::is_one(encoded)) return decode_compressed(CompressedValue(encoded), symbols);
  if (encoded[0] == kListOfFloat32) return read_float_list<float>(encoded.substr(1));
  if (encoded[0] == kListOfFloat64) return read_float_list<double>(encoded.substr(1));
  std::string_view bytes = encoded;
  Value value;
  GRAFT_CHECK(decode_value(&bytes, &value));
  return value;
}

}  // namespace graft::graph
