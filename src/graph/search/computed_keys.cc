#include "graph/search/computed_keys.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <limits>
#include <optional>

#include "base/check.h"
#include "graph/pages/btree.h"
#include "graph/search/search_options.h"

namespace graft::graph {
namespace {

constexpr std::string_view kInnerPathOption = "path";

std::vector<std::string> only_irregular_key() {
  std::string key;
  encode_index_key(irregular_key(), &key);
  return {std::move(key)};
}

// Returns false if the key is too long. Readers would complete a key that the tree has cut from the whole property.
bool add_computed_key(const Value& value, std::vector<std::string>* keys) {
  if (value.is_null() || (value.type() == ValueType::kFloat && std::isnan(value.as_float()))) return true;
  encode_index_key(value, &keys->emplace_back());
  return keys->back().size() + sizeof(uint64_t) < kMaxTreeKeyBytes;
}

// The items of the list that an index on items has keys for, or none if the property has no such list.
std::span<const Value> indexed_items(const IndexDefinition& index, const Value& property) {
  if (index.kind != IndexKind::kItems) return {};
  const Value* value = &property;
  for (const std::string& key : inner_path_of(index)) {
    value = value->type() == ValueType::kMap ? value->find(key) : nullptr;
    if (value == nullptr) return {};
  }
  return value->type() == ValueType::kList ? value->items() : std::span<const Value>();
}

bool has_short_key(const Value& item) {
  return item.fits_word() || (item.type() == ValueType::kString && item.as_string().size() < kMaxTreeKeyBytes / 4);
}

std::vector<std::string> keys_missing_in(std::span<const Value> list, std::span<const Value> items) {
  std::vector<std::string> keys;
  for (const Value& item : items) {
    if (std::ranges::none_of(list, [&](const Value& other) { return compare_order(item, other) == 0; }))
      add_computed_key(item, &keys);
  }
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

// A long list mostly changes in one place. The keys of its other items then need not be made and sorted.
std::optional<ChangedKeys> keys_of_small_change(std::span<const Value> before, std::span<const Value> after) {
  constexpr size_t kFewItems = 8;
  std::span<const Value> removed = before, added = after;
  const auto same = static_cast<size_t>(std::ranges::mismatch(before, after, identical).in1 - before.begin());
  removed = removed.subspan(same);
  added = added.subspan(same);
  while (!removed.empty() && !added.empty() && identical(removed.back(), added.back())) {
    removed = removed.first(removed.size() - 1);
    added = added.first(added.size() - 1);
  }
  if (before.empty() || after.empty() || removed.size() + added.size() > kFewItems ||
      !std::ranges::all_of(before, has_short_key) || !std::ranges::all_of(added, has_short_key))
    return std::nullopt;
  return ChangedKeys{keys_missing_in(after, removed), keys_missing_in(before, added)};
}

}  // namespace

std::vector<std::string> inner_path_of(const IndexDefinition& index) {
  std::vector<std::string> path;
  if (!has_computed_keys(index.kind)) return path;
  const Value options = options_of(index);
  const Value* keys = options.type() == ValueType::kMap ? options.find(kInnerPathOption) : nullptr;
  if (keys == nullptr || keys->type() != ValueType::kList) return path;
  for (const Value& key : keys->items())
    if (key.type() == ValueType::kString) path.emplace_back(key.as_string());
  return path;
}

void set_inner_path(std::span<const std::string> path, IndexDefinition* index) {
  GRAFT_CHECK(has_computed_keys(index->kind));
  List keys;
  for (const std::string& key : path) keys.push_back(Value::string(key));
  set_options(Value::map({{std::string(kInnerPathOption), Value::list(std::move(keys))}}), index);
}

Value irregular_key() { return Value::floating(std::numeric_limits<double>::quiet_NaN()); }

std::vector<std::string> computed_keys(const IndexDefinition& index, const Value& property) {
  GRAFT_CHECK(has_computed_keys(index.kind));
  if (property.is_null()) return {};
  const Value* value = &property;
  for (const std::string& key : inner_path_of(index)) {
    if (value->type() != ValueType::kMap) return only_irregular_key();
    value = value->find(key);
    if (value == nullptr || value->is_null()) return {};
  }
  std::vector<std::string> keys;
  if (index.kind == IndexKind::kInnerKey) return add_computed_key(*value, &keys) ? keys : only_irregular_key();
  if (value->type() != ValueType::kList) return only_irregular_key();
  for (size_t i = 0, size = value->list_size(); i < size; ++i)
    if (!add_computed_key(value->list_item(i), &keys)) return only_irregular_key();
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

ChangedKeys changed_keys(const IndexDefinition& index, const Value& before, const Value& after) {
  if (auto small = keys_of_small_change(indexed_items(index, before), indexed_items(index, after)))
    return *std::move(small);
  const std::vector<std::string> old_keys = computed_keys(index, before), new_keys = computed_keys(index, after);
  ChangedKeys changed;
  std::ranges::set_difference(old_keys, new_keys, std::back_inserter(changed.removed));
  std::ranges::set_difference(new_keys, old_keys, std::back_inserter(changed.added));
  return changed;
}

}  // namespace graft::graph
