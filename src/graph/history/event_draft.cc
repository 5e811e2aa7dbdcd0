#include "graph/history/event_draft.h"

#include <algorithm>

#include <absl/algorithm/container.h>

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

// type: of a relationship.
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
  items_.clear();
  bytes_.clear();
  counts_ = {};
}

void EventDraft::put(std::span<const EntityRef> entities, ReadOldEntity before, const GraphView& after) {
  const auto known = static_cast<ptrdiff_t>(items_.size());
  for (const EntityRef entity : entities) {
    const Item item = encode(entity, before, after);
    if (item.size != 0) ++counts_[type_of(item)];
    const auto end = items_.begin() + known;
    const auto at = std::ranges::lower_bound(items_.begin(), end, entity, {}, &Item::entity);
    if (at == end || at->entity != entity) {
      items_.push_back(item);
      continue;
    }
    if (at->size != 0) --counts_[type_of(*at)];
    *at = item;
  }
  if (known != 0) std::ranges::inplace_merge(items_, items_.begin() + known, {}, &Item::entity);
  ends_.clear();
}

bool EventDraft::contains(EntityRef entity) const {
  return std::ranges::binary_search(items_, entity, {}, &Item::entity);
}

std::vector<EntityRef> EventDraft::entities() const {
  std::vector<EntityRef> all;
  all.reserve(items_.size());
  for (const Item& item : items_) all.push_back(item.entity);
  return all;
}

void EventDraft::for_each_event(absl::FunctionRef<void(std::string_view)> visit) const {
  for (size_t type = 0; type < kEventTypes; ++type) {
    if (counts_[type] == 0) continue;
    for (const Item& item : items_)
      if (item.size != 0 && type_of(item) == type) visit({bytes_.data() + item.offset, item.size});
  }
}

EventDraft::Item EventDraft::encode(EntityRef entity, ReadOldEntity before, const GraphView& after) {
  Item item{entity, bytes_.size(), 0};
  before(entity, &old_);
  const bool is_there = exists(after, entity);
  if (!old_.existed && !is_there) return item;
  const Operation operation = !old_.existed ? Operation::kCreate : is_there ? Operation::kUpdate : Operation::kDelete;
  body_.clear();
  if (operation == Operation::kUpdate && !encode_update(entity, after)) return item;
  if (operation == Operation::kDelete) encode_deletion(entity);
  if (mode_ != Enrichment::kOff) encode_capture(entity, operation, before, after);
  ByteWriter w(&bytes_);
  w.u8(static_cast<uint8_t>(event_type(entity.kind(), operation)));
  w.varint(entity.id());
  w.bytes(body_);
  item.size = bytes_.size() - item.offset;
  return item;
}

// Leaves only the changed properties in old_. False: nothing has changed.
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
