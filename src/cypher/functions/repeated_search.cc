#include "cypher/functions/repeated_search.h"

#include <algorithm>

#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::List;
using graph::Value;
using graph::ValueType;

namespace {

constexpr size_t kShort = 16;  // searched as quickly without an index
constexpr size_t kMaxShapes = 64;

bool has_null_inside(const Value& v) {
  if (v.type() == ValueType::kList)
    return std::any_of(v.items().begin(), v.items().end(),
                       [](const Value& item) { return item.is_null() || has_null_inside(item); });
  if (v.type() == ValueType::kMap)
    return std::any_of(v.as_map().begin(), v.as_map().end(),
                       [](const auto& entry) { return entry.second.is_null() || has_null_inside(entry.second); });
  return false;
}

bool has_null_deeper(std::span<const Value> list) { return std::any_of(list.begin(), list.end(), has_null_inside); }

std::vector<bool> shape_of(std::span<const Value> list) {
  std::vector<bool> nulls;
  for (const Value& item : list) nulls.push_back(item.is_null());
  return nulls;
}

// The list with null wherever one of the shapes has it. False: it has an item that equals nothing, not even itself.
bool blank(std::span<const Value> list, const std::vector<bool>& a, const std::vector<bool>& b, Value* out) {
  List items(list.begin(), list.end());
  for (size_t i = 0; i < items.size(); ++i) {
    if (a[i] || b[i]) items[i] = Value();
  }
  *out = Value::list(std::move(items));
  return compare_equal(*out, *out) != 0;
}

}  // namespace

void ItemSet::clear() {
  followed_ = 0;
  has_null_ = false;
  known_.clear();
  lists_.clear();
  blanked_.clear();
  others_.clear();
  memory_.reset();
}

void ItemSet::follow(std::span<const Value> list) {
  for (; followed_ < list.size(); ++followed_) {
    context_.tick();
    add(list[followed_]);
  }
}

void ItemSet::add(const Value& item) {
  if (item.is_null()) {
    has_null_ = true;
    return;
  }
  const bool open = has_null_inside(item);
  if (item.type() == ValueType::kList && !has_null_deeper(item.items()) && lists_.size() < kMaxShapes) {
    memory_.charge(sizeof(Value));
    lists_[shape_of(item.items())].push_back(item);
    blanked_.clear();
  } else if (open || item.type() == ValueType::kList) {
    memory_.charge(sizeof(Value));
    others_.push_back(item);
  }
  // A value with a NaN equals nothing
  if (!open && compare_equal(item, item) == 1 && known_.insert(item).second) memory_.charge(2 * sizeof(Value));
}

// Whether a list equals the item in everything but nulls.
bool ItemSet::may_equal_lists(const Value& item) {
  const Shape nulls = shape_of(item.items());
  const bool open = std::find(nulls.begin(), nulls.end(), true) != nulls.end();
  for (const auto& [shape, lists] : lists_) {
    if (shape.size() != nulls.size() || (!open && std::find(shape.begin(), shape.end(), true) == shape.end())) continue;
    const auto [at, fresh] = blanked_.try_emplace({shape, nulls});
    Value blanked;
    for (size_t i = 0; fresh && i < lists.size(); ++i) {
      context_.tick();
      if (blank(lists[i].items(), shape, nulls, &blanked) && at->second.insert(blanked).second)
        memory_.charge(2 * sizeof(Value) + blanked.heap_bytes());
    }
    if (blank(item.items(), shape, nulls, &blanked) && at->second.contains(blanked)) return true;
  }
  return false;
}

Value ItemSet::contains(const Value& item, std::span<const Value> list) {
  if (list.empty()) return Value::boolean(false);
  if (item.is_null()) return {};
  const bool is_list = item.type() == ValueType::kList;
  if (is_list ? has_null_deeper(item.items()) : has_null_inside(item)) return in_items(context_, item, list);
  if (known_.contains(item)) return Value::boolean(true);
  if (has_null_ || (is_list && may_equal_lists(item))) return {};
  const auto may_equal = [&](const Value& other) {
    context_.tick();
    return compare_equal(item, other) < 0;
  };
  if ((is_list || item.type() == ValueType::kMap) && std::any_of(others_.begin(), others_.end(), may_equal)) return {};
  return Value::boolean(false);
}

Value ListSearch::contains(const Value& item, const Value& list) {
  if (list.type() != ValueType::kList || list.list_size() < kShort || list.as_range() != nullptr ||
      context_.options().row_by_row)
    return in_list(context_, item, list);
  const std::span<const Value> items = list.items();
  std::unique_ptr<ItemSet>* known = known_.find(list, list.address());
  if (known == nullptr) return in_items(context_, item, items);
  if (*known == nullptr) {
    *known = std::make_unique<ItemSet>(context_);
    (*known)->follow(items);
  }
  return (*known)->contains(item, items);
}

Value MapSearch::find(const Value& map, std::string_view key) {
  const graph::Map& entries = map.as_map();
  auto* known = entries.size() < kShort ? nullptr : known_.find(map, &entries);
  if (known == nullptr) {
    const Value* found = map.find(key);
    return found == nullptr ? Value() : *found;
  }
  if (known->empty()) {
    for (const auto& [name, value] : entries) known->emplace(name, &value);
  }
  const auto found = known->find(key);
  return found == known->end() ? Value() : *found->second;
}

}  // namespace graft::cypher
