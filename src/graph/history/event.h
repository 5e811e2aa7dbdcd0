#pragma once

// An event is the net change of one node or relationship in one commit. docs/internals/file-formats.md has its
// encoding.

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/codec.h"
#include "graph/history/commit_header.h"
#include "graph/read/view.h"

namespace graft::graph {

// A node or a relationship, as one number. Nodes sort first.
class EntityRef {
 public:
  EntityRef() = default;
  EntityRef(EntityKind kind, uint64_t id) : bits_(id | (kind == EntityKind::kNode ? 0 : kRelationshipBit)) {}
  static EntityRef node(NodeId id) { return {EntityKind::kNode, id}; }
  static EntityRef relationship(RelationshipId id) { return {EntityKind::kRelationship, id}; }

  bool is_node() const { return (bits_ & kRelationshipBit) == 0; }
  EntityKind kind() const { return is_node() ? EntityKind::kNode : EntityKind::kRelationship; }
  uint64_t id() const { return bits_ & ~kRelationshipBit; }
  auto operator<=>(const EntityRef&) const = default;
  template <class H>
  friend H AbslHashValue(H state, EntityRef entity) {
    return H::combine(std::move(state), entity.bits_);
  }

 private:
  static constexpr uint64_t kRelationshipBit = uint64_t{1} << 63;
  uint64_t bits_ = 0;
};

bool exists(const GraphView& view, EntityRef entity);
Value property_of(const GraphView& view, EntityRef entity, PropertyKeyId key);
PropertyList properties_of(const GraphView& view, EntityRef entity);
// Looks up `key` in a list that is sorted by key. Returns null if the key is absent.
const Value* find_property(const PropertyList& properties, PropertyKeyId key);

// A commit's events are sorted by type in this order, so that a consumer can apply them to another graph one by one.
// The numeric values are stored on disk.
enum class EventType : uint8_t {
  kNodeCreated,
  kRelationshipCreated,
  kNodeUpdated,
  kRelationshipUpdated,
  kRelationshipDeleted,
  kNodeDeleted,
};
inline constexpr size_t kEventTypes = 6;
using EventCounts = std::array<uint64_t, kEventTypes>;

enum class Operation : uint8_t { kCreate, kUpdate, kDelete };
Operation operation_of(EventType type);
EntityKind entity_kind_of(EventType type);
EventType event_type(EntityKind kind, Operation operation);

// An event whose body has not been decoded yet.
struct EncodedEvent {
  EventType type = EventType::kNodeCreated;
  uint64_t id = 0;
  std::string_view body;
  EntityRef entity() const { return {entity_kind_of(type), id}; }
};
// Reads the next event. Returns false at the end of the input, or for malformed input (then in->ok() is false).
bool read_event(ByteReader* in, EncodedEvent* event);

// The values of one key constraint.
struct EntityKey {
  uint32_t label_or_type = kNoToken;
  PropertyList values;
};

// The labels and keys by which a stream consumer identifies an entity. They have their values from before the commit,
// or the initial values if the commit created the entity.
struct EntityIdentity {
  std::vector<LabelId> labels;
  std::vector<EntityKey> keys;
};

// A decoded event. Labels and properties are sorted by token id.
struct Event {
  EntityRef entity;
  Operation operation = Operation::kCreate;

  // The data needed to undo the event; empty for a creation. A deletion lists all labels and properties as removed.
  std::vector<LabelId> labels_removed, labels_added;
  PropertyList before;              // the old values of changed properties; null if the property was absent
  RelationshipRecord relationship;  // set for a deleted relationship; with enrichment, for every relationship

  // The remaining fields are set only with enrichment.
  EntityIdentity identity, start, end;
  PropertyList after;      // the new values of changed properties, omitting removed properties
  PropertyList unchanged;  // the other properties of an updated entity; only with Enrichment::kFull
};
// Returns false if the event is malformed. Enrichment::kOff works on any record, and decodes only the undo data.
bool decode_event(const EncodedEvent& encoded, Enrichment mode, Event* event);

Error damaged_history();

}  // namespace graft::graph
