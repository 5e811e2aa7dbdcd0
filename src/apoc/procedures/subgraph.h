#pragma once

#include "apoc/procedures/definition.h"
#include "cypher/runtime/distinct_values.h"

namespace graft::cypher::apoc {

// Collects nodes and relationships, stored or virtual, each once and in the order of their first appearance.
class Subgraph {
 public:
  explicit Subgraph(QueryContext& context) : context_(context) {}

  // Adds the entities anywhere in the value. Returns whether there were any.
  bool add(const Value& value);
  void add_result(std::string_view statement, Map parameters = {});
  void add_database();
  void add_end_nodes();  // adds the start and end node of each collected relationship
  // The form in which APOC passes a graph from one procedure to the next.
  Value as_map(const Value& name, const Value& properties) const;

  const List& nodes() const { return nodes_; }
  const List& relationships() const { return relationships_; }

 private:
  QueryContext& context_;
  List nodes_, relationships_;
  DistinctValues seen_;
};

// Collects the entities that the argument of apoc.meta.*.of describes. The argument is a statement, or a map with nodes
// and relationships.
Subgraph described_subgraph(const ProcedureCall& call);

}  // namespace graft::cypher::apoc
