#pragma once

#include <vector>

#include "cypher/plan/graph_access.h"
#include "cypher/runtime/change_feed.h"

namespace graft::cypher {

// Tells whether the table of a hash join can serve another run, although the statement has written since it was built.
class JoinValidity {
 public:
  JoinValidity(const QueryContext& context, const PlanHashJoin& join, const std::vector<SlotInfo>& slots)
      : context_(context), join_(join), slots_(slots), changes_(context) {}

  // Call when the table is built.
  void restart();
  // Returns false if a write since the last call may have changed the rows or keys of the join's left side.
  bool holds();

 private:
  void add_reads(const PlanNode& op);
  void add_reads_below(const PlanNode* top);
  bool concerns_table(const graph::EntityChange& change) const;
  bool has_changed_members(const NameSet& names, graph::EntityKind entity) const;

  const QueryContext& context_;
  const PlanHashJoin& join_;
  const std::vector<SlotInfo>& slots_;
  ChangeFeed changes_;
  uint64_t generation_ = 0;
  GraphReads reads_;  // collected at the first write
};

}  // namespace graft::cypher
