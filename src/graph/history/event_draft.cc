#include "graph/history/event_draft.h"

#include <algorithm>
#include <utility>

#include <absl/algorithm/container.h>

#include "base/check.h"
#include "graph/catalog/schema_lookup.h"

namespace graft::graph {
namespace {

const std::vector<LabelId>& labels_or_none(const std::vector<LabelId>* labels) {
  static const std::vector<LabelId> kNone;
  return labels != nullptr ? *labels : kNone;
}

// Writes those of `labels` that are not in `without`.
void write_event_labels(const std::vector<LabelId>& labels, const std::vector<LabelId>& without, ByteWriter w) {
  const auto wanted = [&](LabelId label) { return !std::ranges::binary_search(without, label); };
  w.varint(static_cast<uint64_t>(std::ranges::count_if(labels, wanted)));
  for (const LabelId label : labels)
    if (wanted(label)) w.varint(label);
}

void write_event_properties(const PropertyList& properties, std::string* out) {
  ByteWriter w(out);
  w.varint(properties.size());
  for (const auto& [key, value] : properties) {
    w.varint(key);
    encode_value(value, out);
  }
}

void write_event_relationship(const RelationshipRecord& record, ByteWriter w) {
  w.varint(record.type);
  w.varint(record.start);
  w.varint(record.end);
}

// A key constraint, or a unique one whose properties must all exist.
bool is_logical_key(const ConstraintDefinition& c, const CatalogData& catalog) {
  if (c.kind != ConstraintKind::kUnique) return c.kind == ConstraintKind::kKey;
  return absl::c_all_of(c.keys, [&](PropertyKeyId key) {
    return absl::c_any_of(catalog.lookup().constraints_on(c.entity, c.label_or_type), [&](const auto* other) {
      return other->kind == ConstraintKind::kExists && absl::c_linear_search(other->keys, key);
    });
  });
}

// In the catalog's order.
std::vector<const ConstraintDefinition*> logical_keys(EntityKind entity, std::span<const uint32_t> labels_or_type,
                                                      const CatalogData& catalog) {
  std::vector<const ConstraintDefinition*> found;
  if (!catalog.lookup().checks_presence(entity)) return found;
  for (const uint32_t token : labels_or_type)
    for (const ConstraintDefinition* c : catalog.lookup().constraints_on(entity, token))
      if (is_logical_key(*c, catalog)) found.push_back(c);
  std::ranges::sort(found);
  return found;
}

// `type` is used only if the entity is a relationship.
void write_identity(EntityRef entity, const OldEntity& old, TypeId type, const GraphView& after, std::string* out) {
  const std::vector<LabelId>& labels = labels_or_none(!entity.is_node() ? nullptr
                                                      : old.existed     ? old.labels
                                                                        : after.label_set(entity.id()));
  ByteWriter w(out);
  write_event_labels(labels, {}, w);
  std::vector<EntityKey> keys;
  const std::span<const uint32_t> tokens = entity.is_node() ? labels : std::span<const uint32_t>(&type, 1);
  for (const ConstraintDefinition* logical : logical_keys(entity.kind(), tokens, after.catalog_data())) {
    const ConstraintDefinition& c = *logical;
    EntityKey key{c.label_or_type, {}};
    for (const PropertyKeyId property : c.keys) {
      const Value* written = old.existed ? find_property(old.written, property) : nullptr;
      Value value = written != nullptr ? *written : property_of(after, entity, property);
      if (!value.is_null()) key.values.emplace_back(property, std::move(value));
    }
    if (key.values.size() == c.keys.size()) keys.push_back(std::move(key));
  }
  w.varint(keys.size());
  for (const EntityKey& key : keys) {
    w.varint(key.label_or_type);
    write_event_properties(key.values, out);
  }
}

class DraftedEvents {
 public:
  explicit DraftedEvents(const ChunkedBytes& events) : events_(events) { next(); }
  bool done() const { return bytes_.empty(); }
  std::string_view bytes() const { return bytes_; }
  EntityRef entity() const { return event_.entity(); }

  void next() {
    bytes_ = events_.read(&at_);
    ByteReader in(bytes_);
    GRAFT_CHECK(read_event(&in, &event_) || done());
    bytes_.remove_suffix(in.remaining());
    at_ += bytes_.size();
  }

 private:
  const ChunkedBytes& events_;
  ChunkedBytes::Position at_ = 0;
  std::string_view bytes_;
  EncodedEvent event_;
};

}  // namespace

void read_old_entity(const GraphView& before, const GraphView& after, EntityRef entity, OldEntity* out) {
  out->existed = exists(before, entity);
  if (!out->existed) return;
  if (entity.is_node()) out->labels = before.label_set(entity.id());
  else out->relationship = before.relationship(entity.id());
  const PropertyList old = properties_of(before, entity);
  out->written = old;
  for (const auto& [key, value] : properties_of(after, entity))
    if (find_property(old, key) == nullptr) out->written.emplace_back(key, Value());
  std::ranges::sort(out->written, {}, &PropertyList::value_type::first);
}

void EventDraft::reset(Enrichment mode) {
  mode_ = mode;
  for (size_t type = 0; type < kEventTypes; ++type)
    if (counts_[type] != 0) events_[type].truncate(0);
  counts_ = {};
  bytes_ = 0;
  ends_.clear();
}

void EventDraft::add(EntityRef entity, ReadOldEntity before, const GraphView& after) {
  before(entity, &old_);
  const bool is_there = exists(after, entity);
  if (!old_.existed && !is_there) return;
  const Operation operation = !old_.existed ? Operation::kCreate : is_there ? Operation::kUpdate : Operation::kDelete;
  body_.clear();
  if (operation == Operation::kUpdate && !encode_update(entity, after)) return;
  if (operation == Operation::kDelete) encode_deletion(entity);
  if (mode_ != Enrichment::kOff) encode_capture(entity, operation, before, after);
  const auto type = static_cast<uint8_t>(event_type(entity.kind(), operation));
  event_.clear();
  ByteWriter w(&event_);
  w.u8(type);
  w.varint(entity.id());
  w.bytes(body_);
  append(type, event_);
}

void EventDraft::append(size_t type, std::string_view event) {
  events_[type].append(event);
  ++counts_[type];
  bytes_ += event.size();
}

void EventDraft::replace(std::span<const EntityRef> entities, ReadOldEntity before, const GraphView& after) {
  if (entities.empty()) return;
  EventDraft fresh;
  fresh.reset(mode_);
  for (const EntityRef entity : entities) fresh.add(entity, before, after);
  counts_ = {};
  bytes_ = 0;
  for (size_t type = 0; type < kEventTypes; ++type) {
    const ChunkedBytes earlier = std::exchange(events_[type], {});
    DraftedEvents kept(earlier), made(fresh.events_[type]);
    auto replaced = entities.begin();
    for (; !kept.done(); kept.next()) {
      for (; !made.done() && made.entity() < kept.entity(); made.next()) append(type, made.bytes());
      while (replaced != entities.end() && *replaced < kept.entity()) ++replaced;
      if (replaced == entities.end() || *replaced != kept.entity()) append(type, kept.bytes());
    }
    for (; !made.done(); made.next()) append(type, made.bytes());
  }
}

void EventDraft::for_each_event(absl::FunctionRef<void(std::string_view)> visit) const {
  for (size_t type = 0; type < kEventTypes; ++type) {
    if (counts_[type] == 0) continue;
    for (DraftedEvents events(events_[type]); !events.done(); events.next()) visit(events.bytes());
  }
}

// Leaves only the changed properties in old_. Returns false if the entity is unchanged.
bool EventDraft::encode_update(EntityRef entity, const GraphView& after) {
  new_values_.clear();
  size_t changed = 0;
  for (auto& property : old_.written) {
    Value now = property_of(after, entity, property.first);
    if (identical(now, property.second)) continue;
    if (mode_ != Enrichment::kOff && !now.is_null()) new_values_.emplace_back(property.first, std::move(now));
    std::swap(old_.written[changed++], property);
  }
  old_.written.resize(changed);
  bool relabelled = false;
  if (entity.is_node()) {
    const std::vector<LabelId>&was = labels_or_none(old_.labels), &is = labels_or_none(after.label_set(entity.id()));
    relabelled = was != is;
    write_event_labels(was, is, ByteWriter(&body_));
    write_event_labels(is, was, ByteWriter(&body_));
  }
  write_event_properties(old_.written, &body_);
  return relabelled || changed != 0;
}

void EventDraft::encode_deletion(EntityRef entity) {
  if (entity.is_node()) {
    write_event_labels(labels_or_none(old_.labels), {}, ByteWriter(&body_));
    write_event_labels({}, {}, ByteWriter(&body_));
  } else {
    write_event_relationship(old_.relationship, ByteWriter(&body_));
  }
  std::erase_if(old_.written, [](const auto& property) { return property.second.is_null(); });
  write_event_properties(old_.written, &body_);
}

void EventDraft::encode_capture(EntityRef entity, Operation operation, ReadOldEntity before, const GraphView& after) {
  const bool deleted = operation == Operation::kDelete;
  RelationshipRecord record;
  if (!entity.is_node()) record = deleted ? old_.relationship : after.relationship(entity.id());
  write_identity(entity, old_, record.type, after, &body_);
  if (!entity.is_node()) {
    if (!deleted) write_event_relationship(record, ByteWriter(&body_));
    encode_end(record.start, before, after);
    encode_end(record.end, before, after);
  }
  if (operation == Operation::kCreate) write_event_properties(properties_of(after, entity), &body_);
  if (operation != Operation::kUpdate) return;
  write_event_properties(new_values_, &body_);
  if (mode_ != Enrichment::kFull) return;
  PropertyList unchanged = properties_of(after, entity);
  std::erase_if(unchanged, [&](const auto& p) { return find_property(old_.written, p.first) != nullptr; });
  write_event_properties(unchanged, &body_);
}

void EventDraft::encode_end(NodeId node, ReadOldEntity before, const GraphView& after) {
  if (ends_.size() >= kMaxCachedEnds) ends_.clear();
  const auto [at, is_new] = ends_.try_emplace(node);
  if (is_new) {
    before(EntityRef::node(node), &old_end_);
    write_identity(EntityRef::node(node), old_end_, kNoToken, after, &at->second);
  }
  body_ += at->second;
}

}  // namespace graft::graph
