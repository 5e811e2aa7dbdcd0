#include "graph/search/computed_keys.h"

#include <algorithm>
#include <cmath>
#include <limits>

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

}  // namespace graft::graph
