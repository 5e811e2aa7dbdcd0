#pragma once

#include <cstdint>
#include <vector>

#include "graph/write/mutations.h"

namespace graft::cypher {

class QueryContext;

// Tells something that a statement has derived from the graph about the statement's later writes.
class ChangeFeed {
 public:
  explicit ChangeFeed(const QueryContext& context) : context_(context) {}
  // Ignores everything that has happened so far.
  void restart();
  // The changes since the last call or restart(). Null: anything may have changed, as when a new batch has begun.
  const std::vector<graph::EntityChange>* next();

 private:
  const QueryContext& context_;
  uint64_t ground_changes_ = 0;
  size_t position_ = 0;
  std::vector<graph::EntityChange> changes_;
};

}  // namespace graft::cypher
