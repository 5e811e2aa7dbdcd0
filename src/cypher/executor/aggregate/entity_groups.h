#pragma once

// Remembers the group of each node or relationship, for an aggregation whose keys depend on that entity alone. The keys
// are then read and hashed once for an entity, and not once for each of its rows. This is a direct-mapped cache, so a
// forgotten entity only costs its keys again.

#include <cstdint>
#include <span>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class EntityGroups {
 public:
  explicit EntityGroups(QueryContext& context) : context_(context), memory_(context) {}
  void clear();
  size_t entities() const { return stored_; }  // since clear(); a forgotten entity counts again

  // Sets groups[i] for the known ids, and returns the positions at which unknown ids first appear, in ascending order.
  std::span<const uint32_t> find(std::span<const uint64_t> ids, uint32_t* groups);
  // Follows each find(), with the groups of the unknown ids. Completes `groups`.
  void add(std::span<const uint64_t> ids, const uint32_t* found, uint32_t* groups);

 private:
  void grow();

  QueryContext& context_;
  MemoryAccount memory_;
  std::vector<uint64_t> entries_;            // an id, followed by its group or by its place in unknown_
  std::vector<uint32_t> unknown_, waiting_;  // waiting_: all positions whose group is not known yet
  size_t stored_ = 0;
};

}  // namespace graft::cypher
