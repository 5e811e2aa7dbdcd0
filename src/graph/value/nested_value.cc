#include "graph/value/nested_value.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/work_meter.h"

namespace graft::graph {
namespace {

bool is_plain_item(ValueType type) {
  using enum ValueType;
  return type != kNull && type != kList && type != kMap && type != kBytes && type != kVector && type != kNode &&
         type != kRelationship && type != kPath;
}

Error too_large_to_store() {
  return {ErrorCode::kTransactionTooLarge, "A property value of more than 2 GiB cannot be stored. Split it."};
}

Error cannot_hold(ValueType type, bool is_inside) {
  const bool is_entity = type != ValueType::kBytes && type != ValueType::kVector;
  return {ErrorCode::kType, fmt::format("A {} cannot be stored {}. {}", type_name(type),
                                        is_inside ? "inside a map or a list" : "in a property",
                                        is_entity ? "Store its key or its properties(), or create a relationship."
                                                  : "Give that value a property of its own.")};
}

// Ends as soon as the limit is reached, because a value of shared parts can be exponentially large.
Status add_inner_size(const Value& value, uint64_t* bytes) {
  *bytes += sizeof(Value);
  if (value.type() == ValueType::kList) {
    WorkMeter::steps(1 + value.list_size());
    if (value.list_size() > kMaxStoredValueBytes / sizeof(Value)) return too_large_to_store();
    if (value.is_packed()) *bytes += value.list_size() * sizeof(Value);
    else
      for (const Value& item : value.items()) GRAFT_TRY(add_inner_size(item, bytes));
  } else if (value.type() == ValueType::kMap) {
    WorkMeter::steps(1 + value.as_map().size());
    for (const auto& [key, item] : value.as_map()) {
      *bytes += key.size();
      GRAFT_TRY(add_inner_size(item, bytes));
    }
  } else if (value.is_null() || is_plain_item(value.type())) {
    *bytes += value.heap_bytes();
  } else {
    return cannot_hold(value.type(), true);
  }
  return *bytes > kMaxStoredValueBytes ? too_large_to_store() : Status();
}

Value list_with_sorted_keys(const Value& list) {
  const std::span<const Value> items = list.items();
  List changed;
  for (size_t i = 0; i < items.size(); ++i) {
    Value item = with_sorted_keys(items[i]);
    if (changed.empty() && item.address() == items[i].address()) continue;
    if (changed.empty()) changed.assign(items.begin(), items.end());
    changed[i] = std::move(item);
  }
  return changed.empty() ? list : Value::list(std::move(changed));
}

}  // namespace

bool is_plain(const Value& value) {
  if (value.type() != ValueType::kList)
    return is_plain_item(value.type()) || value.type() == ValueType::kBytes || value.type() == ValueType::kVector;
  if (value.is_packed()) return true;
  const std::span<const Value> items = value.items();
  if (items.empty()) return true;
  const ValueType type = items.front().type();
  return is_plain_item(type) && std::ranges::all_of(items, [type](const Value& item) { return item.type() == type; });
}

Result<uint64_t> stored_size(const Value& value) {
  if (value.type() != ValueType::kList && value.type() != ValueType::kMap) {
    if (!is_plain(value)) return cannot_hold(value.type(), false);
    if (value.heap_bytes() > kMaxStoredValueBytes) return too_large_to_store();
    return uint64_t{value.heap_bytes()};
  }
  if (value.depth() > kMaxStoredDepth) {
    return Error{ErrorCode::kType,
                 fmt::format("A value with {} levels of maps and lists cannot be stored: the limit is {}. "
                             "Store the inner levels as nodes, or as a text.",
                             value.depth(), kMaxStoredDepth)};
  }
  if (value.type() == ValueType::kList && value.list_size() != 0 && value.list_item(0).is_number() && is_plain(value)) {
    if (value.heap_bytes() > kMaxStoredValueBytes) return too_large_to_store();
    return uint64_t{value.heap_bytes()};
  }
  uint64_t bytes = 0;
  GRAFT_TRY(add_inner_size(value, &bytes));
  return bytes;
}

Value with_sorted_keys(const Value& storable) {
  if (storable.type() == ValueType::kList && storable.depth() > 1) return list_with_sorted_keys(storable);
  if (storable.type() != ValueType::kMap) return storable;
  const Map& entries = storable.as_map();
  WorkMeter::steps(entries.size());
  const bool is_sorted = std::ranges::is_sorted(entries, {}, &Map::value_type::first);
  if (is_sorted && storable.depth() == 1) return storable;
  Map sorted = entries;
  bool is_changed = !is_sorted;
  for (auto& [key, value] : sorted) {
    const void* const before = value.address();
    value = with_sorted_keys(value);
    is_changed |= value.address() != before;
  }
  if (!is_changed) return storable;
  std::ranges::sort(sorted, {}, &Map::value_type::first);
  return Value::map(std::move(sorted));
}

}  // namespace graft::graph
