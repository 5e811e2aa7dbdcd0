#pragma once

// Projections from the rows of a statement. The result does not depend on the order in which nodes appear. Throws
// QueryError.

#include <absl/container/flat_hash_map.h>

#include <map>
#include <string>
#include <vector>

#include "gds/projection.h"

namespace graft::cypher::gds {

class RowProjection {
 public:
  // `node` is a node or a non-negative integer. `labels` is a name, a list of names or null. `properties` is a map or
  // null. If a node is added several times, each property keeps its first value.
  Node add_node(const Value& node, const Value& labels, const Value& properties);
  Node find(const Value& node) const;  // kNoNode: it was not added
  // type: a name or null.
  void add_relationship(Node source, Node target, const Value& type, const Value& properties);

  Projection finish(const Names& undirected_types) &&;

 private:
  struct Relationships {
    Names keys;
    algorithms::EdgeList edges;
  };

  absl::flat_hash_map<uint64_t, Node> numbers_;  // in the order of appearance
  std::vector<uint64_t> ids_;
  std::map<std::string, std::vector<bool>, std::less<>> labels_;
  std::vector<bool> labelled_;
  std::map<std::string, ColumnBuilder> properties_;
  std::map<std::string, Relationships, std::less<>> types_;
};

}  // namespace graft::cypher::gds
