#include "graph/value/number_array.h"

#include <algorithm>

namespace graft::graph {

Value packed_list(const NumberArray& numbers) {
  if (numbers.is_vector) return make_packed_list<double>(numbers.size, [&](size_t i) { return numbers[i]; });
  char* bytes = nullptr;
  Value list = Value::packed(numbers.size, numbers.type, &bytes);
  std::memcpy(bytes, numbers.data, numbers.bytes());
  return list;
}

Value packed_if_floats(List items) {
  const auto is_float = [](const Value& item) { return item.type() == ValueType::kFloat; };
  if (items.empty() || !std::ranges::all_of(items, is_float)) return Value::list(std::move(items));
  return make_packed_list<double>(items.size(), [&](size_t i) { return items[i].as_float(); });
}

NumberArray numbers_in(const Value& value) {
  return value.type() == ValueType::kVector ? NumberArray::of(value.as_vector()) : value.packed_floats();
}

NumberArray numbers_in(const Value& value, Value* converted) {
  if (value.type() != ValueType::kList || value.is_packed()) return numbers_in(value);
  const std::span<const Value> items = value.items();
  if (items.empty() || !std::ranges::all_of(items, &Value::is_number)) return {};
  *converted = make_packed_list<double>(items.size(), [items](size_t i) { return items[i].as_number(); });
  return converted->packed_floats();
}

}  // namespace graft::graph
