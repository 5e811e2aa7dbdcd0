#include "tables/id_space.h"

#include "tables/column_type.h"

namespace graft::tools {

using graph::Value;

Value id_key(const Value& storable) {
  if (storable.is_null() || storable.type() == graph::ValueType::kInteger) return storable;
  if (storable.type() != graph::ValueType::kString) {
    const std::string text = field_text(storable);
    const auto whole = storable.type() == graph::ValueType::kFloat ? integer_with_point(text) : std::nullopt;
    return whole ? Value::integer(*whole) : Value::string(text);
  }
  const auto integer = canonical_integer(without_blanks(storable.as_string()));
  return integer ? Value::integer(*integer) : storable;
}

graph::NodeId IdSpace::find(const Value& key) const {
  if (key.type() == graph::ValueType::kString) {
    const auto found = named_.find(absl::string_view(key.as_string().data(), key.as_string().size()));
    return found == named_.end() ? graph::kNoId : found->second;
  }
  const auto number = static_cast<uint64_t>(key.as_integer());
  if (number < dense_.size() && dense_[number] != graph::kNoId) return dense_[number];
  const auto found = sparse_.find(number);
  return found == sparse_.end() ? graph::kNoId : found->second;
}

graph::NodeId IdSpace::find_end(const Value& key) const {
  const graph::NodeId node = find(key);
  if (node != graph::kNoId || key.type() != graph::ValueType::kString) return node;
  const auto integer = integer_with_point(without_blanks(key.as_string()));
  return integer ? find(Value::integer(*integer)) : node;
}

void IdSpace::set(const Value& key, graph::NodeId node) {
  constexpr uint64_t kAlwaysDense = 1 << 20;
  if (key.type() == graph::ValueType::kString) {
    named_[std::string(key.as_string())] = node;
  } else if (const auto number = static_cast<uint64_t>(key.as_integer()); number < kAlwaysDense + ++sets_) {
    if (number >= dense_.size()) dense_.resize(number + 1, graph::kNoId);
    dense_[number] = node;
    sparse_.erase(number);
  } else {
    sparse_[number] = node;
  }
}

void IdSpace::forget_nodes(absl::FunctionRef<bool(graph::NodeId)> is_forgotten) {
  std::ranges::replace_if(dense_, is_forgotten, graph::kNoId);
  const auto has_forgotten_node = [&](const auto& entry) { return is_forgotten(entry.second); };
  absl::erase_if(sparse_, has_forgotten_node);
  absl::erase_if(named_, has_forgotten_node);
}

}  // namespace graft::tools
