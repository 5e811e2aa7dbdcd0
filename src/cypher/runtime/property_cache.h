#pragma once

// The long property values that a statement has decoded lately, so that `n.v[i]` in a loop decodes the list once. An
// entry is dropped when the statement changes the property. The first read has put it into the read set.

#include <cstdint>
#include <memory>

#include "graph/read/view.h"
#include "graph/value/value.h"

namespace graft::cypher {

class QueryContext;

class PropertyCache {
 public:
  explicit PropertyCache(const QueryContext& context);
  ~PropertyCache();

  // The value, or null if the entity has none.
  graph::Value read(graph::EntityKind entity, uint64_t id, graph::PropertyKeyId key);

  // All properties of one entity, as a map. find_map() returns null unless that is the one kept last.
  graph::Value find_map(graph::EntityKind entity, uint64_t id);
  void keep_map(graph::EntityKind entity, uint64_t id, const graph::Value& map);

 private:
  struct Entries;
  Entries& entries();
  void drop_changed();

  const QueryContext& context_;
  std::unique_ptr<Entries> entries_;  // null: nothing is kept
};

}  // namespace graft::cypher
