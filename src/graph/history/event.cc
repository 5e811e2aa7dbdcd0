#include "graph/history/event.h"

#include <algorithm>

namespace graft::graph {
namespace {

uint32_t read_event_token(ByteReader* in, uint32_t limit) {
  const uint64_t token = in->varint();
  if (token >= limit) in->fail();
  return static_cast<uint32_t>(token);
}

void read_event_labels(ByteReader* in, std::vector<LabelId>* labels) {
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) labels->push_back(read_event_token(in, kMaxTokens));
}

void read_event_properties(ByteReader* in, PropertyList* properties) {
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) {
    const PropertyKeyId key = read_event_token(in, kMaxPropertyKeys);
    std::string_view rest = in->raw(in->remaining());
    Value value;
    if (!in->ok() || !decode_value(&rest, &value)) return in->fail();
    *in = ByteReader(rest);
    properties->emplace_back(key, std::move(value));
  }
}

RelationshipRecord read_event_relationship(ByteReader* in) {
  RelationshipRecord record;
  record.type = read_event_token(in, kMaxTokens);
  record.start = in->varint();
  record.end = in->varint();
  return record;
}

void read_identity(ByteReader* in, EntityIdentity* identity) {
  read_event_labels(in, &identity->labels);
  for (uint64_t n = in->varint(); n > 0 && in->ok(); --n) {
    EntityKey& key = identity->keys.emplace_back();
    key.label_or_type = read_event_token(in, kMaxTokens);
    read_event_properties(in, &key.values);
  }
}

}  // namespace

bool exists(const GraphView& view, EntityRef entity) {
  return entity.is_node() ? view.node_exists(entity.id()) : view.relationship_exists(entity.id());
}

Value property_of(const GraphView& view, EntityRef entity, PropertyKeyId key) {
  return entity.is_node() ? view.node_property(entity.id(), key) : view.relationship_property(entity.id(), key);
}

PropertyList properties_of(const GraphView& view, EntityRef entity) {
  return entity.is_node() ? view.node_properties(entity.id()) : view.relationship_properties(entity.id());
}

const Value* find_property(const PropertyList& properties, PropertyKeyId key) {
  const auto at = std::ranges::lower_bound(properties, key, {}, &PropertyList::value_type::first);
  return at != properties.end() && at->first == key ? &at->second : nullptr;
}

Operation operation_of(EventType type) {
  return static_cast<Operation>(static_cast<uint8_t>(type) / 2);  // the types come in pairs
}

EntityKind entity_kind_of(EventType type) {
  const bool node =
      type == EventType::kNodeCreated || type == EventType::kNodeUpdated || type == EventType::kNodeDeleted;
  return node ? EntityKind::kNode : EntityKind::kRelationship;
}

EventType event_type(EntityKind kind, Operation operation) {
  const bool node = kind == EntityKind::kNode;
  if (operation == Operation::kCreate) return node ? EventType::kNodeCreated : EventType::kRelationshipCreated;
  if (operation == Operation::kUpdate) return node ? EventType::kNodeUpdated : EventType::kRelationshipUpdated;
  return node ? EventType::kNodeDeleted : EventType::kRelationshipDeleted;
}

bool read_event(ByteReader* in, EncodedEvent* event) {
  if (in->done()) return false;
  const uint8_t type = in->u8();
  event->id = in->varint();
  event->body = in->bytes();
  if (type >= kEventTypes || event->id > kMaxEntityId) in->fail();
  if (in->ok()) event->type = static_cast<EventType>(type);
  return in->ok();
}

bool decode_event(const EncodedEvent& encoded, Enrichment mode, Event* event) {
  *event = Event();
  event->entity = encoded.entity();
  event->operation = operation_of(encoded.type);
  const bool node = event->entity.is_node(), deleted = event->operation == Operation::kDelete;
  ByteReader in(encoded.body);
  if (event->operation != Operation::kCreate) {
    if (node) {
      read_event_labels(&in, &event->labels_removed);
      read_event_labels(&in, &event->labels_added);
    } else if (deleted) {
      event->relationship = read_event_relationship(&in);
    }
    read_event_properties(&in, &event->before);
  }
  if (mode == Enrichment::kOff) return in.ok();
  read_identity(&in, &event->identity);
  if (!node) {
    if (!deleted) event->relationship = read_event_relationship(&in);
    read_identity(&in, &event->start);
    read_identity(&in, &event->end);
  }
  if (!deleted) read_event_properties(&in, &event->after);
  if (event->operation == Operation::kUpdate && mode == Enrichment::kFull)
    read_event_properties(&in, &event->unchanged);
  return in.ok() && in.done();
}

Error damaged_history() { return {ErrorCode::kCorruption, "A record of the database's history cannot be read."}; }

}  // namespace graft::graph
