#pragma once

#include "graph/history/entity_state.h"
#include "graph/history/history_table.h"

namespace graft::graph {

struct EntityRevision {
  TxId tx = 0;
  uint64_t time_us = 0;
  CommitAuthor author;
  EntityDifference difference;
};

// Streams the commits that changed one entity, newest first. The history has no index by entity, so this reads all
// records up to the next such commit. The work is charged to the WorkMeter.
class EntityHistory {
 public:
  // `present` must be an unrestricted version. Only the commits after `base_tx`, which is in its window, are read.
  EntityHistory(const GraphView& present, EntityRef entity, TxId base_tx);

  Result<bool> next(EntityRevision* out);  // false after the oldest commit

 private:
  Result<bool> find_in_fragment(Event* event) const;
  Value value_of_state() const;

  const GraphView present_;
  const EntityRef entity_;
  const TxId base_tx_;
  HistoryCursor cursor_;
  bool has_fragment_;
  EntityState state_;  // after the commit of the cursor's fragment
};

}  // namespace graft::graph
