#pragma once

// The entities that an export writes. Formats pass over them several times, so their ids are kept, as bitmaps.

#include <bit>

#include "apoc/procedures/definition.h"
#include "graph/value/id_set.h"

namespace graft::cypher::apoc {

// A sequence of nodes, or of relationships. Ascending ids that lie close together take about two bits each.
class EntitySequence {
  struct Word {
    uint64_t first_id = 0, bits = 0;
  };

 public:
  struct Iterator {
    Value operator*() const;
    void operator++();
    bool operator==(const Iterator&) const = default;

    const EntitySequence* sequence = nullptr;
    size_t word = 0;
    uint64_t visited_bits = 0;
  };

  void add(const Value& entity);
  void sort();  // by id; the entities must be distinct
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, words_.size()}; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

 private:
  std::vector<Word> words_;
  size_t size_ = 0;
  bool holds_nodes_ = false;
};

// Holds each entity once, in the order of its first appearance. Throws QueryError.
class ExportedGraph {
 public:
  explicit ExportedGraph(QueryContext& context) : context_(context) {}

  void add(const Value& value);  // the entities anywhere in the value
  void add_result(std::string_view statement, Map parameters);
  void add_database();  // only while the graph is empty
  void add_end_nodes();
  void sort() {
    nodes_.sort();
    relationships_.sort();
  }

  const EntitySequence& nodes() const { return nodes_; }
  const EntitySequence& relationships() const { return relationships_; }

 private:
  QueryContext& context_;
  EntitySequence nodes_, relationships_;
  graph::IdSet seen_nodes_, seen_relationships_;
  bool is_database_ = false;
};

}  // namespace graft::cypher::apoc
