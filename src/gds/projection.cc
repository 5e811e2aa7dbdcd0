#include "gds/projection.h"

#include <fmt/format.h>

#include <cmath>

#include "graph/value/vector.h"

namespace graft::cypher::gds {
namespace {

template <class Part>
const Part* part_named(const std::vector<Part>& parts, std::string_view name) {
  const auto found = std::ranges::find(parts, name, &Part::name);
  return found == parts.end() ? nullptr : &*found;
}

template <class Part>
const Part& known_part(const std::vector<Part>& parts, const std::string& name, std::string_view what) {
  if (const Part* part = part_named(parts, name)) return *part;
  refuse(
      fmt::format("Could not find the {} `{}` in the projection, which has {}.", what, name, quoted(names_of(parts))));
}

template <class Part>
std::vector<const Part*> known_parts(const std::vector<Part>& parts, const Names& names, std::string_view what) {
  std::vector<const Part*> found;
  if (std::ranges::find(names, kEverything) != names.end()) {
    for (const Part& part : parts) found.push_back(&part);
  } else {
    for (const std::string& name : names) found.push_back(&known_part(parts, name, what));
  }
  return found;
}

}  // namespace

size_t ProjectedType::column(std::string_view property) const {
  const RelationshipProperty* found = part_named(properties, property);
  return found == nullptr ? Adjacency::kNoColumn : static_cast<size_t>(found - properties.data());
}

uint64_t Projection::relationships() const {
  uint64_t count = 0;
  for (const ProjectedType& type : types) count += type.lists->targets.size();
  return count;
}

size_t Projection::bytes() const {
  constexpr size_t kPerPart = 512;
  size_t total = ids->capacity() * sizeof(uint64_t) + kPerPart + configuration.heap_bytes();
  total += labels.size() * (kPerPart + nodes() / 8);
  for (const NodeProperty& property : properties) total += kPerPart + property.column->bytes();
  for (const ProjectedType& type : types) total += kPerPart + type.lists->bytes();
  return total;
}

std::vector<const ProjectedLabel*> Projection::labels_named(const Names& names) const {
  return known_parts(labels, names, "node label");
}

std::vector<const ProjectedType*> Projection::types_named(const Names& names) const {
  return known_parts(types, names, "relationship type");
}

const ProjectedType& Projection::type_named(const std::string& name) const {
  return known_part(types, name, "relationship type");
}

const NodeProperty& Projection::property_named(const std::string& name) const {
  return known_part(properties, name, "node property");
}

void Projection::require_new_property(const std::string& name) const {
  if (part_named(properties, name) != nullptr)
    refuse(fmt::format("Node property `{}` already exists in the in-memory graph.", name));
}

void Projection::require_new_type(const std::string& name) const {
  if (part_named(types, name) != nullptr)
    refuse(fmt::format("Relationship type `{}` already exists in the in-memory graph.", name));
}

Node position_of(std::span<const uint64_t> sorted_ids, uint64_t id) {
  const auto found = std::ranges::lower_bound(sorted_ids, id);
  return found == sorted_ids.end() || *found != id ? kNoNode : static_cast<Node>(found - sorted_ids.begin());
}

void require_node_count(uint64_t nodes) {
  constexpr uint64_t kMaxNodes = 4'000'000'000;
  if (nodes > kMaxNodes)
    refuse(fmt::format("A projection can have at most {} nodes: project fewer labels.", kMaxNodes));
}

Value value_at(const Column& column, Node node) {
  const auto number = [&](size_t at) {
    return column.of_floats ? Value::floating(column.floats[at]) : Value::integer(column.integers[at]);
  };
  if (!column.of_lists()) return number(node);
  graph::List items;
  items.reserve(column.end(node) - column.begin(node));
  WorkMeter::steps(items.capacity());
  for (size_t at = column.begin(node); at < column.end(node); ++at) items.push_back(number(at));
  return items.empty() ? Value() : Value::list(std::move(items));
}

bool is_missing(const Column& column, Node node) {
  return column.of_lists() ? column.begin(node) == column.end(node) : std::isnan(column.number(node));
}

bool has_values(const ProjectedLabel& label, const Column& column) {
  for (Node v = 0; v < label.has->size(); ++v) {
    WorkMeter::steps(1);
    if ((*label.has)[v] && !is_missing(column, v)) return true;
  }
  return false;
}

void ColumnBuilder::add_number(const Value& number) {
  if (!number.is_number()) {
    refuse(
        fmt::format("The node property `{}` has a value of type {}, but only numbers and lists of numbers can be "
                    "projected.",
                    name_, graph::type_name(number.type())));
  }
  if (number.type() == ValueType::kFloat && !values_.of_floats) {
    values_.floats = algorithms::tabulate<double>(values_.integers.size(), [&](size_t i) { return values_.number(i); });
    values_.integers = std::vector<int64_t>();
    values_.of_floats = true;
  }
  if (values_.of_floats) values_.floats.push_back(number.as_number());
  else values_.integers.push_back(number.as_integer());
}

void ColumnBuilder::set(Node node, const Value& value) {
  const bool list = value.type() == ValueType::kList || value.type() == ValueType::kVector;
  if (count_ == 0 && list) values_.offsets.push_back(0);
  if (list) {
    const Value items = graph::vector_as_list(value);
    WorkMeter::steps(items.list_size());
    for (const Value& item : items.items()) add_number(item);
  } else {
    add_number(value);
  }
  if (list != values_.of_lists())
    refuse(fmt::format("The node property `{}` is a number for some nodes and a list for others.", name_));
  if (list) values_.offsets.push_back(values_.floats.size() + values_.integers.size());
  WorkMeter::steps(1);
  if (row_.size() <= node) row_.resize(size_t{node} + 1, kNoNode);
  row_[node] = count_++;
}

Column ColumnBuilder::finish(std::span<const Node> from) const {
  return values_.gathered(
      algorithms::tabulate<Node>(from.size(), [&](size_t i) { return has(from[i]) ? row_[from[i]] : kNoNode; }));
}

}  // namespace graft::cypher::gds
