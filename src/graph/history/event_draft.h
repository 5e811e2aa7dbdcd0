#pragma once

// The encoded events of a commit that is not in the history table yet. Each depends only on the logical states before
// and after the commit, so members that got there in different ways make the same bytes.

#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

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
  // Forgets all events, but keeps the buffers for the next commit.
  void reset(Enrichment mode);
  Enrichment mode() const { return mode_; }

  // Makes the events of these entities, in place of any that they have. entities: sorted and distinct. after: without a
  // restriction or a read set.
  void put(std::span<const EntityRef> entities, ReadOldEntity before, const GraphView& after);

  // The entities that were put, also those that turned out unchanged.
  bool contains(EntityRef entity) const;
  std::vector<EntityRef> entities() const;

  const EventCounts& counts() const { return counts_; }
  bool empty() const { return counts_ == EventCounts{}; }
  // In the order of the record.
  void for_each_event(absl::FunctionRef<void(std::string_view)> visit) const;

 private:
  struct Item {
    EntityRef entity;
    size_t offset = 0, size = 0;  // in bytes_; size 0: no event
  };
  static constexpr size_t kMaxCachedEnds = 1 << 16;

  Item encode(EntityRef entity, ReadOldEntity before, const GraphView& after);
  bool encode_update(EntityRef entity, const GraphView& after);
  void encode_deletion(EntityRef entity);
  void encode_capture(EntityRef entity, Operation operation, ReadOldEntity before, const GraphView& after);
  void encode_end(NodeId node, ReadOldEntity before, const GraphView& after);
  size_t type_of(const Item& item) const { return static_cast<uint8_t>(bytes_[item.offset]); }

  Enrichment mode_ = Enrichment::kOff;
  std::vector<Item> items_;  // sorted by entity
  std::string bytes_;
  EventCounts counts_{};

  // Of the event that is being encoded.
  OldEntity old_, old_end_;
  PropertyList new_values_;
  std::string body_;
  absl::flat_hash_map<NodeId, std::string> ends_;  // encoded identities: a hub is the end of many
};

}  // namespace graft::graph
