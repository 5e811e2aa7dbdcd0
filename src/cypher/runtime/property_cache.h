#pragma once

// Caches the large property values that a statement recently decoded, so that `n.v[i]` in a loop decodes the list only
// once. An entry is dropped when the statement changes the property. A cache hit need not update the read set, because
// the first read did.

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

  // A one-entry cache of all properties of an entity. find_map() returns null unless keep_map() stored that entity
  // last.
  graph::Value find_map(graph::EntityKind entity, uint64_t id);
  void keep_map(graph::EntityKind entity, uint64_t id, const graph::Value& map);
  // Call when reads go to another read set, which lacks the first reads of the cached values.
  void clear();

 private:
  struct Entries;
  Entries& entries();
  void drop_changed();

  const QueryContext& context_;
  std::unique_ptr<Entries> entries_;  // null while the cache is empty
};

}  // namespace graft::cypher
