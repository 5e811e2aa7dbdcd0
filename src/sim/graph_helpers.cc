#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

int64_t integer_or_minus_one(const graph::Value& v) {
  return v.type() == graph::ValueType::kInteger ? v.as_integer() : -1;
}

}  // namespace

std::vector<graph::NodeId> nodes_of(const graph::GraphView& view, std::string_view label_name) {
  std::vector<graph::NodeId> nodes;
  const auto label = view.catalog().label(label_name);
  if (!label) return nodes;
  auto cursor = view.scan_nodes(*label);
  graph::NodeId batch[64];
  while (size_t n = cursor->next(batch)) nodes.insert(nodes.end(), batch, batch + n);
  return nodes;
}

graph::Value property_of(const graph::GraphView& view, graph::NodeId node, std::string_view key) {
  const auto id = view.catalog().property_key(key);
  return id ? view.node_property(node, *id) : graph::Value();
}

int64_t integer_property(const graph::GraphView& view, graph::NodeId node, std::string_view key) {
  return integer_or_minus_one(property_of(view, node, key));
}

int64_t integer_at(const std::vector<graph::List>& rows, size_t row, size_t column) {
  return row < rows.size() && column < rows[row].size() ? integer_or_minus_one(rows[row][column]) : -1;
}

std::vector<int64_t> integers_of(const graph::Value& list) {
  std::vector<int64_t> integers;
  if (list.type() != graph::ValueType::kList) return integers;
  for (const graph::Value& item : list.as_list()) integers.push_back(integer_or_minus_one(item));
  return integers;
}

graph::Value name_value(uint64_t number) {
  return graph::Value::string("name " + std::to_string(number) + std::string(number % 4 == 3 ? 160 : 0, '.'));
}

}  // namespace graft::sim
