#pragma once

#include <map>
#include <optional>

#include "graph/history/change_stream.h"
#include "graph/history/deleted_entities.h"

namespace graft::graph {

// The entities that an enriched event names, and that do not exist in the view. A deletion has its own entity's state,
// so that entity is left out.
std::vector<EntityRef> missing_entities(const GraphView& view, const Event& event);

// Finds the last state of deleted entities in the history, for a reader of the change stream. One pass over the
// history serves the entities of many consecutive events.
class DeletionFinder {
 public:
  explicit DeletionFinder(const GraphView& view) : view_(view) {}  // the view must outlive the finder

  // `entity` is one of the missing_entities() of the stream's current event. Returns nullopt if no commit has deleted
  // the entity, but the view's own transaction.
  Result<std::optional<DeletedEntity>> last_state(EntityRef entity, const ChangeStream& stream);

 private:
  struct Position {
    TxId tx = 0;  // 0: not found
    uint64_t seq = 0;
  };
  Status scan(Position from);

  const GraphView& view_;
  std::map<EntityRef, Position> deletions_;
};

}  // namespace graft::graph
