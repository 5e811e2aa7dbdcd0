#pragma once

// The encoded events of a commit that is not in the history table yet. Each depends only on the logical states before
// and after the commit, so members that got there in different ways make the same bytes.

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
  const std::vector<LabelId>* labels = nullptr;  // of a node
  RelationshipRecord relationship;
  PropertyList written;  // sorted: at least the properties that changed; null where there was none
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

  // Makes the entity's event, if it has changed. Entities come in ascending order. after: without a restriction or a
  // read set.
  void add(EntityRef entity, ReadOldEntity before, const GraphView& after);
  // Makes the events of these entities, in place of any that they have. entities: sorted and distinct.
  void replace(std::span<const EntityRef> entities, ReadOldEntity before, const GraphView& after);

  const EventCounts& counts() const { return counts_; }
  bool empty() const { return bytes_ == 0; }
  uint64_t bytes() const { return bytes_; }
  // In the order of the record.
  void for_each_event(absl::FunctionRef<void(std::string_view)> visit) const;

 private:
  static constexpr size_t kMaxCachedEnds = 1 << 16;

  void append(size_t type, std::string_view event);
  bool encode_update(EntityRef entity, const GraphView& after);
  void encode_deletion(EntityRef entity);
  void encode_capture(EntityRef entity, Operation operation, ReadOldEntity before, const GraphView& after);
  void encode_end(NodeId node, ReadOldEntity before, const GraphView& after);

  Enrichment mode_ = Enrichment::kOff;
  std::array<ChunkedBytes, kEventTypes> events_;  // of each type, sorted by entity
  EventCounts counts_{};
  uint64_t bytes_ = 0;

  // Of the event that is being encoded.
  OldEntity old_, old_end_;
  PropertyList new_values_;
  std::string body_, event_;
  absl::flat_hash_map<NodeId, std::string> ends_;  // encoded identities: a hub is the end of many
};

}  // namespace graft::graph
