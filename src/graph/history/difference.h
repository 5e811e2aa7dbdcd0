#pragma once

// Streams the entities that differ between two states of a database, nodes first and in the order of their ids.
//
// The candidates are the entities of the commits between two moments, and those of the pages that a snapshot does not
// share. Each candidate is then read in both states and compared. Its state at a moment is its present state with its
// later events undone, so no past version of the whole graph is built.

#include <memory>
#include <optional>
#include <vector>

#include "graph/history/entity_state.h"
#include "graph/history/ordered_entities.h"

namespace graft::graph {

struct DatabaseState {
  std::optional<GraphView> snapshot;
  TxId tx = 0;  // without a snapshot: the state after this commit, which must be in the window or its base
};

// All work is charged to the WorkMeter.
class Difference {
 public:
  // All views must be unrestricted versions. The events are sorted in portions that take a part of `memory_bytes`.
  static Result<std::unique_ptr<Difference>> make(const GraphView& present, DatabaseState from, DatabaseState to,
                                                  uint64_t memory_bytes);

  Result<bool> next(EntityDifference* out);  // false after the last entity

 private:
  // Sorts by entity, and the events of an entity newest first.
  struct EventKey {
    EntityRef entity;
    TxId inverted_tx = 0;
    auto operator<=>(const EventKey&) const = default;
  };
  struct SortedEvent {
    EventKey key;
    EventType type;
    std::string_view body;  // in a page of present_
  };

  Difference(const GraphView& present, DatabaseState from, DatabaseState to, uint64_t memory_bytes);
  Status rewind(EntityRef entity, TxId tx, EntityState* state);
  Status sort_next_events(EventKey first);

  const GraphView present_;
  const DatabaseState from_, to_;
  const size_t most_events_;
  TxId oldest_tx_ = 0;  // the earlier moment, or the last commit if both states are snapshots
  OrderedEntities candidates_;

  std::vector<SortedEvent> events_;  // a portion of the candidates' events after oldest_tx_
  size_t next_event_ = 0;
  std::optional<EventKey> next_portion_ = EventKey();  // nullopt: events_ is the last portion
};

}  // namespace graft::graph
