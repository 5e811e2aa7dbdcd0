#pragma once

// A projection is an immutable copy of a part of the graph, in arrays. A change creates a new Projection that shares
// the unchanged arrays.

#include <memory>
#include <string>
#include <vector>

#include "algorithms/column.h"
#include "algorithms/graph.h"
#include "env/clock.h"
#include "gds/config.h"

namespace graft::cypher::gds {

using algorithms::Adjacency;
using algorithms::Column;
using algorithms::kNoNode;
using algorithms::Node;

inline constexpr std::string_view kEverything = "*";
inline constexpr std::string_view kUnnamed = "__ALL__";  // the label or type of entities projected by kEverything

struct ProjectedLabel {
  std::string name;
  std::shared_ptr<const std::vector<bool>> has;  // by node
  bool operator==(const ProjectedLabel&) const = default;
};

struct NodeProperty {
  std::string name;
  std::shared_ptr<const Column> column;
  Names labels;         // the labels whose nodes have this property
  bool stored = false;  // the values were read from the database
  Value otherwise;      // the value for nodes that lack the property
};

struct RelationshipProperty {
  std::string name;
  bool stored = false;
  std::string aggregation = "NONE";
  double otherwise = std::numeric_limits<double>::quiet_NaN();
};

struct ProjectedType {
  std::string name;
  bool undirected = false;
  std::shared_ptr<const Adjacency> lists;
  std::vector<RelationshipProperty> properties;  // the columns of the lists

  size_t column(std::string_view property) const;  // Adjacency::kNoColumn: there is none
};

struct Projection {
  std::shared_ptr<const std::vector<uint64_t>> ids;  // of the nodes; sorted
  std::vector<ProjectedLabel> labels;
  std::vector<NodeProperty> properties;
  std::vector<ProjectedType> types;
  Value configuration;
  env::Duration created{0}, modified{0};  // wall clock

  Node nodes() const { return static_cast<Node>(ids->size()); }
  uint64_t relationships() const;
  size_t bytes() const;

  // Look-ups by name. A list of names may include kEverything. An unknown name throws QueryError.
  std::vector<const ProjectedLabel*> labels_named(const Names& names) const;
  std::vector<const ProjectedType*> types_named(const Names& names) const;
  const ProjectedType& type_named(const std::string& name) const;
  const NodeProperty& property_named(const std::string& name) const;
  // Throw QueryError if the name is taken.
  void require_new_property(const std::string& name) const;
  void require_new_type(const std::string& name) const;
};

template <class Part>
Names names_of(const std::vector<Part>& parts) {
  Names names;
  for (const Part& part : parts) names.push_back(part.name);
  return names;
}

Node position_of(std::span<const uint64_t> sorted_ids, uint64_t id);  // returns kNoNode for an unknown id
void require_node_count(uint64_t nodes);                              // throws if `nodes` exceeds a Node's range

Value value_at(const Column& column, Node node);  // null for a missing list
bool is_missing(const Column& column, Node node);

// Whether a node with the label has a value.
bool has_values(const ProjectedLabel& label, const Column& column);

// Collects a node property. Integers become floats once there is a float.
class ColumnBuilder {
 public:
  explicit ColumnBuilder(std::string name) : name_(std::move(name)) {}
  // `value` must not be null. Throws QueryError for anything but numbers, or lists or vectors of numbers.
  void set(Node node, const Value& value);
  bool has(Node node) const { return node < row_.size() && row_[node] != kNoNode; }
  // Node i of the result gets the value that was passed to set() for node from[i].
  Column finish(std::span<const Node> from) const;

 private:
  void add_number(const Value& number);

  std::string name_;
  Column values_;  // in the order of the calls
  Node count_ = 0;
  std::vector<Node> row_;
};

}  // namespace graft::cypher::gds
