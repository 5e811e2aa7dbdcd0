#include "cypher/functions/operators.h"

#include <bit>
#include <cmath>

#include <absl/container/flat_hash_map.h>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/temporal.h"
#include "cypher/functions/unicode.h"
#include "graph/value/number_array.h"

namespace graft::cypher {

using graph::List;
using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void overflow(std::string_view operation, const Value& a, const Value& b) {
  throw_error({ErrorCode::kArithmetic,
               "integer overflow: result of " + graph::to_text(a) + " " + std::string(operation) + " " +
                   graph::to_text(b) + " is larger than a 64-bit integer",
               ErrorDetail::kNumberOutOfRange});
}

[[noreturn]] void cannot(std::string_view operation, const Value& a, const Value& b) {
  throw_error({ErrorCode::kType,
               "Type mismatch: cannot " + std::string(operation) + " " + std::string(graph::type_name(a.type())) +
                   " and " + std::string(graph::type_name(b.type())),
               ErrorDetail::kTypeMismatch});
}

[[noreturn]] void throw_too_deep() {
  throw_error(ErrorCode::kArgument, "Lists and maps may be nested 1000 deep at most");
}

bool both_integers(const Value& a, const Value& b) {
  return a.type() == ValueType::kInteger && b.type() == ValueType::kInteger;
}
bool both_numbers(const Value& a, const Value& b) { return a.is_number() && b.is_number(); }
bool either_null(const Value& a, const Value& b) { return a.is_null() || b.is_null(); }

void unpack(const Value& packed, List* out) {
  out->reserve(out->size() + packed.list_size());
  packed.packed_floats().for_each([out](size_t, double number) { out->push_back(Value::floating(number)); });
}

// The items of a list, or else the value as the only one. A packed list would keep the Values that items() builds, so
// those go to *unpacked.
std::span<const Value> as_items(const Value& v, List* unpacked) {
  if (!v.is_packed()) return v.type() == ValueType::kList ? v.items() : std::span(&v, 1);
  unpack(v, unpacked);
  return *unpacked;
}

size_t count_of_items(const Value& v) { return v.type() == ValueType::kList ? v.list_size() : 1; }

// Unpacks floats straight into the result, and passes the items of any other value to `append`.
template <class Append>
Value concatenate(const Value& a, const Value& b, const Append& append) {
  List out;
  out.reserve(count_of_items(a) + count_of_items(b));
  for (const Value* part : {&a, &b}) {
    if (part->is_packed()) unpack(*part, &out);
    else append(as_items(*part, nullptr), &out);
  }
  return make_list(std::move(out));
}

Value add_lists(const Value& a, const Value& b) {
  return concatenate(
      a, b, [](std::span<const Value> items, List* out) { out->insert(out->end(), items.begin(), items.end()); });
}

Value join_paths(graph::Path first, const graph::Path& second) {
  if (first.nodes.back() != second.nodes.front()) {
    throw_error({ErrorCode::kArgument,
                 "Malformed path: || joins two paths only if the first ends where the second begins.",
                 ErrorDetail::kMalformedPath});
  }
  WorkMeter::steps(first.nodes.size() + second.nodes.size());
  first.nodes.insert(first.nodes.end(), second.nodes.begin() + 1, second.nodes.end());
  first.relationships.append_range(second.relationships);
  return Value::path(std::move(first));
}

Value in_range(const Value& item, const graph::IntegerRange& range) {
  if (item.is_null() && range.count > 0) return {};
  if (!item.is_number() || !(std::abs(item.as_number()) <= 0x1p63)) return Value::boolean(false);
  const __int128 number =
      item.type() == ValueType::kInteger ? item.as_integer() : static_cast<__int128>(item.as_float());
  const __int128 i = (number - range.first) / range.step;
  return Value::boolean(i >= 0 && i < range.count &&
                        compare_equal(item, Value::integer(range.at(static_cast<uint64_t>(i)))) == 1);
}

// Whether `+` can join the value to a string.
bool joins_string(const Value& v) {
  return v.type() == ValueType::kString || v.is_number() || v.type() == ValueType::kBoolean || is_temporal(v.type()) ||
         v.type() == ValueType::kDuration || v.type() == ValueType::kPoint;
}

std::string text_of(const Value& v) {
  return v.type() == ValueType::kString ? std::string(v.as_string()) : graph::to_text(v);
}

bool is_duration(const Value& v) { return v.type() == ValueType::kDuration; }

// The entries of `b` replace those with the same key.
Value add_maps(const graph::Map& a, const graph::Map& b) {
  WorkMeter::steps(a.size() + b.size());
  absl::flat_hash_map<std::string_view, const Value*> added(b.size());
  for (const auto& [key, value] : b) added.emplace(key, &value);
  graph::Map sum = a;
  for (auto& [key, value] : sum) {
    if (const auto replacement = added.extract(key)) value = *replacement.mapped();
  }
  std::ranges::copy_if(b, std::back_inserter(sum), [&](const auto& entry) { return added.contains(entry.first); });
  return Value::map(std::move(sum));
}

}  // namespace

Value make_list(List items) {
  Value list = Value::list(std::move(items));
  if (list.depth() > graph::kMaxValueDepth) throw_too_deep();
  return list;
}

Value make_map(graph::Map entries) {
  Value map = Value::map(std::move(entries));
  if (map.depth() > graph::kMaxValueDepth) throw_too_deep();
  return map;
}

Value join_lists(QueryContext& context, const Value& a, const Value& b) {
  if (a.is_packed() || b.is_packed()) context.room_for((count_of_items(a) + count_of_items(b)) * sizeof(Value));
  return concatenate(
      a, b, [&](std::span<const Value> items, List* out) { append_items(context, out, items.begin(), items.end()); });
}

Value add(const Value& a, const Value& b) {
  if (both_integers(a, b)) {
    int64_t sum;
    if (__builtin_add_overflow(a.as_integer(), b.as_integer(), &sum)) overflow("+", a, b);
    return Value::integer(sum);
  }
  if (either_null(a, b)) return {};
  if (both_numbers(a, b)) return Value::floating(a.as_number() + b.as_number());
  if (a.type() == ValueType::kList || b.type() == ValueType::kList) return add_lists(a, b);
  if (a.type() == ValueType::kMap && b.type() == ValueType::kMap) return add_maps(a.as_map(), b.as_map());
  if (is_temporal_sum(a, b)) return add_temporal(a, b);
  if ((a.type() == ValueType::kString && joins_string(b)) || (b.type() == ValueType::kString && joins_string(a))) {
    return Value::string(text_of(a) + text_of(b));
  }
  cannot("add", a, b);
}

bool add_in_place(QueryContext& context, Value* a, const Value& b) {
  constexpr size_t kStretch = 1 << 16;
  if (a->type() == ValueType::kString) {
    if (!joins_string(b)) return false;
    const size_t size = a->as_string().size(),
                 longer = size + (b.type() == ValueType::kString ? b.as_string().size() : 64);
    if (std::bit_width(size) != std::bit_width(longer))
      context.room_for(2 * longer);  // checked when the length doubles
    return b.type() == ValueType::kString ? a->append(b.as_string()) : a->append(graph::to_text(b));
  }
  if (a->type() != ValueType::kList || b.is_null()) return false;
  const size_t size = a->list_size(), added = b.type() == ValueType::kList ? b.list_size() : 1;
  if (added > kStretch || a->as_range() != nullptr) return false;  // join_lists() can be interrupted
  if (std::bit_width(size) != std::bit_width(size + added)) context.room_for(2 * (size + added) * sizeof(Value));
  if (List unpacked; !a->append(as_items(b, &unpacked).data(), added)) return false;
  if (a->depth() > graph::kMaxValueDepth) throw_too_deep();
  return true;
}

Value subtract(const Value& a, const Value& b) {
  if (both_integers(a, b)) {
    int64_t difference;
    if (__builtin_sub_overflow(a.as_integer(), b.as_integer(), &difference)) overflow("-", a, b);
    return Value::integer(difference);
  }
  if (either_null(a, b)) return {};
  if (both_numbers(a, b)) return Value::floating(a.as_number() - b.as_number());
  if (is_temporal_sum(a, b)) return subtract_temporal(a, b);
  cannot("subtract", a, b);
}

Value multiply(const Value& a, const Value& b) {
  if (both_integers(a, b)) {
    int64_t product;
    if (__builtin_mul_overflow(a.as_integer(), b.as_integer(), &product)) overflow("*", a, b);
    return Value::integer(product);
  }
  if (either_null(a, b)) return {};
  if (both_numbers(a, b)) return Value::floating(a.as_number() * b.as_number());
  if (is_duration(a) && b.is_number()) return multiply_duration(a, b.as_number());
  if (is_duration(b) && a.is_number()) return multiply_duration(b, a.as_number());
  cannot("multiply", a, b);
}

Value divide(const Value& a, const Value& b) {
  if (either_null(a, b)) return {};
  if (both_integers(a, b)) {
    if (b.as_integer() == 0) throw_error({ErrorCode::kArithmetic, "/ by zero", ErrorDetail::kDivisionByZero});
    if (a.as_integer() == INT64_MIN && b.as_integer() == -1) overflow("/", a, b);
    return Value::integer(a.as_integer() / b.as_integer());
  }
  if (both_numbers(a, b)) return Value::floating(a.as_number() / b.as_number());
  if (is_duration(a) && b.is_number()) return divide_duration(a, b.as_number());
  cannot("divide", a, b);
}

Value modulo(const Value& a, const Value& b) {
  if (either_null(a, b)) return {};
  if (both_integers(a, b)) {
    if (b.as_integer() == 0) throw_error({ErrorCode::kArithmetic, "/ by zero", ErrorDetail::kDivisionByZero});
    return Value::integer(b.as_integer() == -1 ? 0 : a.as_integer() % b.as_integer());
  }
  if (both_numbers(a, b)) return Value::floating(std::fmod(a.as_number(), b.as_number()));
  cannot("take the remainder of", a, b);
}

Value power(const Value& a, const Value& b) {
  if (either_null(a, b)) return {};
  if (both_numbers(a, b)) return Value::floating(std::pow(a.as_number(), b.as_number()));
  cannot("raise to a power", a, b);
}

Value negate(const Value& a) {
  switch (a.type()) {
    case ValueType::kNull: return {};
    case ValueType::kInteger:
      if (a.as_integer() == INT64_MIN) overflow("-", Value::integer(0), a);
      return Value::integer(-a.as_integer());
    case ValueType::kFloat: return Value::floating(-a.as_float());
    case ValueType::kDuration: return multiply_duration(a, -1);
    default: throw_type("Integer, Float or Duration", a);
  }
}

Value unary_plus(const Value& a) {
  return a;  // of any type, as in Neo4j; semantic analysis rejects known non-numeric types
}

Value concatenate(const Value& a, const Value& b) {
  if (either_null(a, b)) return {};
  if (a.type() == ValueType::kString && b.type() == ValueType::kString) {
    return Value::string(std::string(a.as_string()).append(b.as_string()));
  }
  if (a.type() == ValueType::kList && b.type() == ValueType::kList) return add_lists(a, b);
  if (a.type() == ValueType::kPath && b.type() == ValueType::kPath) return join_paths(a.as_path(), b.as_path());
  cannot("concatenate", a, b);
}

Value in_list(QueryContext& context, const Value& item, const Value& list) {
  if (list.is_null()) return {};
  if (list.type() != ValueType::kList) return in_list(context, item, coerce_to_list(context, list));
  if (const graph::IntegerRange* range = list.as_range()) return in_range(item, *range);
  if (!list.is_packed()) return in_items(context, item, list.items());
  if (!item.is_number()) return item.is_null() ? Value() : Value::boolean(false);
  const graph::NumberArray floats = list.packed_floats();
  for (size_t i = 0; i < floats.size; ++i) {
    context.tick();
    if (floats[i] == item.as_number() && compare_equal(item, Value::floating(floats[i])) == 1)
      return Value::boolean(true);
  }
  return Value::boolean(false);
}

Value in_items(QueryContext& context, const Value& item, std::span<const Value> items) {
  bool unknown = false;
  for (const Value& candidate : items) {
    context.tick();
    int equal = compare_equal(item, candidate);
    if (equal == 1) return Value::boolean(true);
    if (equal < 0) unknown = true;
  }
  return unknown ? Value() : Value::boolean(false);
}

Value coerce_to_list(QueryContext& context, Value value) {
  if (value.type() == ValueType::kList || value.is_null()) return value;
  return value.type() == ValueType::kBytes ? bytes_as_list(context, std::move(value)) : make_list({std::move(value)});
}

Value bytes_as_list(QueryContext& context, Value value) {
  if (value.type() != ValueType::kBytes) [[likely]]
    return value;
  const std::string_view bytes = value.as_bytes();
  context.room_for(bytes.size() * sizeof(Value));
  List items;
  items.reserve(bytes.size());
  for (const char byte : bytes) items.push_back(Value::integer(static_cast<signed char>(byte)));
  return Value::list(std::move(items));
}

// As in Neo4j, the result is null for anything but strings.
Value starts_with(const Value& a, const Value& b) {
  if (a.type() != ValueType::kString || b.type() != ValueType::kString) return {};
  return Value::boolean(a.as_string().starts_with(b.as_string()));
}

Value ends_with(const Value& a, const Value& b) {
  if (a.type() != ValueType::kString || b.type() != ValueType::kString) return {};
  return Value::boolean(a.as_string().ends_with(b.as_string()));
}

Value contains(const Value& a, const Value& b) {
  if (a.type() != ValueType::kString || b.type() != ValueType::kString) return {};
  return Value::boolean(find_text(a.as_string(), b.as_string()) != std::string_view::npos);
}

}  // namespace graft::cypher
