#pragma once

#include <cstdint>
#include <vector>

#include "graph/write/mutations.h"

namespace graft::cypher {

class QueryContext;

// Reports a statement's own writes to a cache of graph data, so that the cache can update or invalidate its entries.
class ChangeFeed {
 public:
  explicit ChangeFeed(const QueryContext& context) : context_(context) {}
  // Skips all changes made so far.
  void restart();
  // The changes since the last call or restart(). Returns null if the whole cache must be invalidated, for example
  // after a new batch of IN TRANSACTIONS has begun.
  const std::vector<graph::EntityChange>* next();

 private:
  const QueryContext& context_;
  uint64_t ground_changes_ = 0;
  size_t position_ = 0;
  std::vector<graph::EntityChange> changes_;
};

}  // namespace graft::cypher
