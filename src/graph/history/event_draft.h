#pragma once

// Builds the encoded events of a commit before they are written to the history table. An event depends only on the
// logical states before and after the commit, so all members produce the same bytes however they applied the commit.

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include "graph/history/chunked_bytes.h"
#include "graph/history/event.h"

namespace graft::graph {

// An entity before the commit. The other fields are set only if it existed.
struct OldEntity {
  bool existed = false;
  const std::vector<LabelId>* labels = nullptr;  // only for a node
  RelationshipRecord relationship;
  PropertyList written;  // old values sorted by key, of at least the changed properties; null if absent
};
using ReadOldEntity = absl::FunctionRef<void(EntityRef, OldEntity*)>;

// Reads the old state from a version.
void read_old_entity(const GraphView& before, const GraphView& after, EntityRef entity, OldEntity* out);

class EventDraft {
 public:
  // Forgets all events, but keeps small buffers for the next commit.
  void reset(Enrichment mode);
  Enrichment mode() const { return mode_; }
  void spill_to(env::ScratchMemory* scratch) {
    for (ChunkedBytes& events : events_) events.spill_to(scratch);
  }

  // Adds an event for the entity if the entity has changed. Call in ascending entity order. `after` must be an
  // unrestricted view without a read set.
  void add(EntityRef entity, ReadOldEntity before, const GraphView& after);
  // Recomputes the events of `entities`, which must be sorted and distinct.
  void replace(std::span<const EntityRef> entities, ReadOldEntity before, const GraphView& after);

  const EventCounts& counts() const { return counts_; }
  bool empty() const { return bytes_ == 0; }
  uint64_t bytes() const { return bytes_; }
  // Visits the events in their stored order: by type, then by entity.
  void for_each_event(absl::FunctionRef<void(std::string_view)> visit) const;

 private:
  static constexpr size_t kMaxCachedEnds = 1 << 16;

  void append(size_t type, std::string_view event);
  bool encode_update(EntityRef entity, const GraphView& after);
  void encode_deletion(EntityRef entity);
  void encode_capture(EntityRef entity, Operation operation, ReadOldEntity before, const GraphView& after);
  void encode_end(NodeId node, ReadOldEntity before, const GraphView& after);

  Enrichment mode_ = Enrichment::kOff;
  std::array<ChunkedBytes, kEventTypes> events_;  // one sequence for each event type, sorted by entity
  EventCounts counts_{};
  uint64_t bytes_ = 0;

  // Working state for the event being encoded.
  OldEntity old_, old_end_;
  PropertyList new_values_;
  std::string body_, event_;
  absl::flat_hash_map<NodeId, std::string> ends_;  // caches the encoded identities of relationships' end nodes
};

}  // namespace graft::graph
