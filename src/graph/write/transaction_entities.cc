// Nodes, relationships, properties and labels.

#include <algorithm>
#include <iterator>

#include "base/dcheck.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/pages/degrees.h"
#include "graph/value/nested_value.h"
#include "graph/write/counter_limits.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// Stricter than `identical`: the state sums tell one NaN from another.
bool are_stored_alike(const Value& a, const Value& b) {
  if (a.type() != b.type()) return false;
  if (a.type() == ValueType::kString) return a.as_string() == b.as_string();
  if (a.type() == ValueType::kInteger) return a.as_integer() == b.as_integer();
  std::string bytes_of_a, bytes_of_b;
  encode_value(a, &bytes_of_a);
  encode_value(b, &bytes_of_b);
  return bytes_of_a == bytes_of_b;
}

Status check_degrees(const GraphWriter& writer, NodeId start, NodeId end) {
  for (const auto& [node, table] :
       {std::pair(start, LocalTable::kDegreesOut), std::pair(end, LocalTable::kDegreesIn)}) {
    const storage::PageView page = writer.reader().page(table_of(writer.meta().generation, table), degrees_page(node));
    if (degree_in(page, degrees_slot(node)) < kMaxDegree) continue;
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("Node {} has reached the limit of {} relationships in one direction. Spread them over "
                             "several nodes.",
                             node, kMaxDegree)};
  }
  return {};
}

}  // namespace

Error GraphMutations::State::unknown_token(const char* what, uint32_t most) const {
  if (const std::optional<Error>& refusal = privileges.refused_name()) return *refusal;
  return {ErrorCode::kInvalidArgument, std::string("unknown ") + what + ", or one more than the " +
                                           std::to_string(most) +
                                           " that a database can have in its lifetime. At that limit, use existing "
                                           "names, or load the data into a new database"};
}

Status GraphMutations::State::missing(EntityKind kind, uint64_t id) const {
  const char* what = kind == EntityKind::kNode ? "Node " : "Relationship ";
  return Error{ErrorCode::kEntityNotFound, what + std::to_string(id) + " does not exist; it may have been deleted"};
}

void GraphMutations::State::put_properties(const PropertyList& properties, ByteWriter& w) {
  w.varint(properties.size());
  for (const auto& [key, value] : properties) put_property(key, value, w);
}

void GraphMutations::State::put_property(PropertyKeyId key, const Value& value, ByteWriter& w) {
  constexpr size_t kKeptBytes = 4096;
  w.varint(key);
  value_bytes.clear();
  encode_value(value, &value_bytes);
  w.bytes(value_bytes);
  if (value_bytes.capacity() > kKeptBytes) std::string().swap(value_bytes);
}

void GraphMutations::State::label_terms(NodeId id, LabelSetId set) {
  if (!is_checked()) return;
  terms.write_entity(id, false);
  terms.write_labels(id);
  terms.write_any_node();
  for (LabelId label : writer.label_sets().set(set)) terms.write_label_membership(label);
}

Status GraphMutations::State::create_node(NodeId id, std::vector<LabelId> labels, const PropertyList& properties) {
  if (reads() != nullptr) reads()->read_rules();
  for (LabelId label : labels)
    if (!writer.catalog().label_tokens().has(label)) return unknown_token("label", kMaxTokens);
  if (is_checked() && block_of(id) >= kMaxBlocks) return numbers_used_up("node", kMaxBlocks * kSlotsPerBlock);
  if (id > kMaxEntityId || writer.node_exists(id))
    return Error{ErrorCode::kConflict, "node id " + std::to_string(id) + " is taken"};
  Mark mark = here();
  GRAFT_TRY_ASSIGN(const LabelSetId set, writer.label_set_id(labels, is_checked()));
  writer.insert_node(id, set);
  terms.note_created(id, false);
  remember({.kind = UndoRecord::Kind::kCreatedNode, .id = id});
  PropertyList written;
  if (Status s = write_properties(EntityKind::kNode, id, properties, &written); !s.ok()) {
    if (is_checked()) back_to(mark);
    return s;
  }
  label_terms(id, set);
  note_for_rules({.id = id});
  if (restricted) rule_guard.note_created(EntityKind::kNode, id);
  record(ChangeKind::kCreateNode, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(labels.size());
    for (LabelId label : labels) w.varint(label);
    put_properties(written, w);
  });
  ++counters.nodes_created;
  counters.labels_added += labels.size();
  counters.properties_set += written.size();
  return {};
}

Status GraphMutations::State::create_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end,
                                                  const PropertyList& properties) {
  if (reads() != nullptr) {
    reads()->read_rules();
    reads()->read_entity(start, false);
    reads()->read_entity(end, false);
  }
  if (!writer.catalog().type_tokens().has(type)) return unknown_token("relationship type", kMaxTokens);
  for (NodeId node : {start, end})
    if (node > kMaxEntityId || !writer.node_exists(node)) return missing(EntityKind::kNode, node);
  if (is_checked() && block_of(id) >= kMaxBlocks) return numbers_used_up("relationship", kMaxBlocks * kSlotsPerBlock);
  if (is_checked() && writer.meta().relationship_count >= kMaxDegree) GRAFT_TRY(check_degrees(writer, start, end));
  if (id > kMaxEntityId || writer.relationship_exists(id))
    return Error{ErrorCode::kConflict, "relationship id " + std::to_string(id) + " is taken"};
  if (is_checked()) GRAFT_TRY(rules.check_schema_ends(type, start, end));
  Mark mark = here();
  if (!writer.insert_relationship(id, type, start, end))
    return Error{ErrorCode::kConflict, "relationship id " + std::to_string(id) + " is in a block of another type"};
  terms.note_created(id, true);
  remember({.kind = UndoRecord::Kind::kCreatedRelationship, .token = type, .id = id, .start = start, .end = end});
  PropertyList written;
  if (Status s = write_properties(EntityKind::kRelationship, id, properties, &written); !s.ok()) {
    if (is_checked()) back_to(mark);
    return s;
  }
  if (is_checked()) {
    terms.write_entity(id, true);
    terms.write_relationship(type, start, end);
    terms.write_type_membership(type);
  }
  note_for_rules({.id = id, .entity = EntityKind::kRelationship});
  if (restricted) rule_guard.note_created(EntityKind::kRelationship, id);
  record(ChangeKind::kCreateRelationship, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(type);
    w.varint(start);
    w.varint(end);
    put_properties(written, w);
  });
  ++counters.relationships_created;
  counters.properties_set += written.size();
  return {};
}

Status GraphMutations::State::charge(ReplayCost cost) {
  writer.add_cost(cost);
  if (writer.cost() <= max_cost) return {};
  return Error{ErrorCode::kTimeout, "too much to change while others wait"};
}

Status GraphMutations::State::charge_replaced(EntityKind kind, uint64_t id, PropertyKeyId key) {
  return is_checked() ? charge(kCostOfChange + writer.long_value_bytes(kind, id, key) * kCostOfByte) : Status();
}

// Nulls are skipped; the last value of a repeated key wins.
Status GraphMutations::State::write_properties(EntityKind kind, uint64_t id, const PropertyList& properties,
                                               PropertyList* written) {
  GRAFT_TRY(charge((1 + properties.size()) * kCostOfChange));  // and the new entity
  written->reserve(properties.size());
  uint64_t keys_seen = 0;
  for (const auto& [key, value] : properties) {
    if (value.is_null()) continue;
    Value& stored = written->emplace_back(key, value).second;
    // A new entity has no old values to look up, unless the list repeats a key.
    const uint64_t bit = uint64_t{1} << key % 64;
    GRAFT_TRY(write_property(kind, id, key, &stored, (std::exchange(keys_seen, keys_seen | bit) & bit) == 0));
  }
  return {};
}

// Checks and writes; *value becomes the stored value.
Status GraphMutations::State::write_property(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value,
                                             bool is_new) {
  if (!writer.catalog().key_tokens().has(key)) return unknown_token("property key", kMaxPropertyKeys);
  if (is_checked()) {
    GRAFT_TRY(check_value(kind, id, key, value));
  } else if (!value->is_null() && !is_storable(*value)) {
    return Error{ErrorCode::kCorruption, "a property value that cannot be stored"};
  }
  GRAFT_DCHECK(!is_new || writer.property(kind, id, key).is_null());
  Value old = is_new ? Value() : writer.property(kind, id, key);
  if (old.is_null() && value->is_null()) return {};
  // An equal value is still a change for the log: the version that this is replayed on may have another.
  const bool changes_value = !are_stored_alike(old, *value);
  if (changes_value) {
    const SchemaLookup& lookup = writer.catalog().lookup();
    if (is_checked() && (lookup.is_indexed(kind, key) || lookup.is_constrained(kind, key))) {
      GRAFT_TRY(charge_indexed_text(kind, id, key, *value));
      if (!value->is_null()) GRAFT_TRY(check_unique(kind, id, key, *value));
    }
    writer.set_property(kind, id, key, old, *value);
  }
  if (is_checked()) {
    const bool relationship = kind == EntityKind::kRelationship;
    // Each store reads its entity's existence, so the entity's creation keeps others' stores out without a lock.
    const bool needs_lock = reads() != nullptr && !is_new && !(changes_value && terms.wrote_entity(id, relationship));
    const bool is_write = needs_lock ? reads()->note_store(id, relationship, key, changes_value) : changes_value;
    is_write ? terms.write_property(id, relationship, key) : terms.write_history();
  }
  // For a concurrent increment, a counter that stops being a number is as good as removed.
  if (is_checked() && (value->is_null() || (old.is_number() && !value->is_number())))
    terms.note_removed(id, kind == EntityKind::kRelationship, key);
  // The record of an entity's creation stands for its first values, unless the same commit may have deleted it before.
  if (is_new && counters.nodes_deleted + counters.relationships_deleted == 0) return {};
  remember({.kind = UndoRecord::Kind::kProperty, .entity = kind, .token = key, .id = id}, old);
  return {};
}

Status GraphMutations::State::set_property(EntityKind kind, uint64_t id, PropertyKeyId key, Value value, bool count) {
  bool relationship = kind == EntityKind::kRelationship;
  if (reads() != nullptr) {
    reads()->read_rules();
    reads()->read_entity(id, relationship);
    if (value.is_null()) reads()->read_property(id, relationship, key);
  }
  bool exists = id <= kMaxEntityId && (relationship ? writer.relationship_exists(id) : writer.node_exists(id));
  if (!exists) return missing(kind, id);
  const bool known = writer.catalog().key_tokens().has(key);
  if (known) GRAFT_TRY(charge_replaced(kind, id, key));
  const bool removal_of_nothing = value.is_null() && !(known && writer.has_property(kind, id, key));
  if (removal_of_nothing && reads() != nullptr) reads()->note_store(id, relationship, key, false);
  if (removal_of_nothing) return {};
  GRAFT_TRY(write_property(kind, id, key, &value));
  note_property(kind, id, key, value.is_null());
  record_property(kind, id, key, value);
  if (count) ++counters.properties_set;
  if (count && value.is_null()) ++counters.properties_removed;
  return {};
}

void GraphMutations::State::record_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  const bool is_node = kind == EntityKind::kNode;
  record(is_node ? ChangeKind::kSetNodeProperty : ChangeKind::kSetRelationshipProperty, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(1);
    put_property(key, value, w);
  });
}

// No constraint compares maps, so a replay cannot tell that the values between the first and the last are missing.
Status GraphMutations::State::overwrite_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  constexpr size_t kLargeMapBytes = 256;  // a smaller map is not worth its entry in stored_maps
  if (value.type() != ValueType::kMap) {
    GRAFT_TRY(set_property(kind, id, key, value, true));
    stored_maps.erase({kind, id, key});  // the next map must be recorded, or a replay would check this value's type
    return {};
  }
  const Mark before = here();
  GRAFT_TRY(set_property(kind, id, key, value, true));
  if (change_bytes() - before.changes < kLargeMapBytes) return {};
  const auto [stored, is_first] = stored_maps.try_emplace({kind, id, key}, false);
  if (is_first) return {};
  stored->second = true;
  if (next_charge != SIZE_MAX) next_charge -= std::min(next_charge, change_bytes() - before.changes);  // pages grow too
  truncate_changes(before.changes);
  // A rollback and the history take the old value from the first record. This one only tells caches of the change.
  undo.pop_to(before.undo, [](const UndoRecord&) {});
  remember({.kind = UndoRecord::Kind::kProperty, .entity = kind, .token = key, .id = id});
  return {};
}

void GraphMutations::State::record_rewritten_maps() {
  if (stored_maps.empty()) return;
  for (const auto& [place, is_rewritten] : std::exchange(stored_maps, {})) {
    const auto [kind, id, key] = place;
    if (is_rewritten && (kind == EntityKind::kNode ? writer.node_exists(id) : writer.relationship_exists(id)))
      record_property(kind, id, key, writer.property(kind, id, key));
  }
}

Status GraphMutations::State::change_labels(NodeId id, std::vector<LabelId> labels, bool add) {
  if (labels.empty()) return {};
  if (reads() != nullptr) {
    reads()->read_rules();
    reads()->read_entity(id, false);
    reads()->read_labels(id);
  }
  if (id > kMaxEntityId || !writer.node_exists(id)) return missing(EntityKind::kNode, id);
  const LabelSetId old = writer.label_set_of(id);
  const std::vector<LabelId>& present = writer.label_sets().set(old);
  std::ranges::sort(labels);
  labels.erase(std::ranges::unique(labels).begin(), labels.end());
  std::erase_if(labels, [&](LabelId label) { return std::ranges::binary_search(present, label) == add; });
  if (labels.empty()) return {};
  std::vector<LabelId> after;
  std::ranges::set_symmetric_difference(present, labels, std::back_inserter(after));
  for (const LabelId label : labels) {
    if (add && !writer.catalog().label_tokens().has(label)) return unknown_token("label", kMaxTokens);
    if (add && is_checked()) GRAFT_TRY(check_new_label(id, label));
    GRAFT_TRY(charge(kCostOfChange));
    GRAFT_TRY(charge_text_of_label(id, label));
  }
  GRAFT_TRY_ASSIGN(const LabelSetId changed, writer.label_set_id(after, is_checked()));
  writer.set_labels(id, changed);
  // A replay may group the labels differently, and has to arrive at the same positions in the undo log.
  for (const LabelId label : labels) {
    remember({.kind = UndoRecord::Kind::kLabels, .token = old, .id = id});
    if (is_checked()) terms.write_label(id, label);
    note_for_rules({id, label, add ? Note::Kind::kGainedLabel : Note::Kind::kLostLabel});
    record(add ? ChangeKind::kAddLabel : ChangeKind::kRemoveLabel, [&](ByteWriter& w) {
      w.varint(id);
      w.varint(label);
    });
  }
  (add ? counters.labels_added : counters.labels_removed) += labels.size();
  return {};
}

Status GraphMutations::State::remove_properties(EntityKind kind, uint64_t id) {
  const std::vector<PropertyKeyId> keys = writer.property_keys(kind, id);
  GRAFT_TRY(charge(kCostOfChange));  // the deleted entity
  for (PropertyKeyId key : keys) GRAFT_TRY(charge_replaced(kind, id, key));
  for (PropertyKeyId key : keys) {
    Value old = writer.property(kind, id, key);
    writer.set_property(kind, id, key, old, Value());
    if (is_checked()) terms.write_property(id, kind == EntityKind::kRelationship, key);
    remember({.kind = UndoRecord::Kind::kProperty, .entity = kind, .token = key, .id = id}, old);
  }
  return {};
}

Status GraphMutations::State::delete_node(NodeId id) {
  if (reads() != nullptr) {
    reads()->read_entity(id, false);
    reads()->read_labels(id);
    reads()->read_adjacency(id, Direction::kBoth, kNoToken);
  }
  if (id > kMaxEntityId || !writer.node_exists(id)) return missing(EntityKind::kNode, id);
  GRAFT_TRY(charge_indexed_text(EntityKind::kNode, id));
  GRAFT_TRY(remove_properties(EntityKind::kNode, id));
  LabelSetId set = writer.label_set_of(id);
  writer.erase_node(id);
  remember({.kind = UndoRecord::Kind::kDeletedNode, .token = set, .id = id});
  label_terms(id, set);
  if (is_checked()) add_note({.id = id, .kind = Note::Kind::kDeletedNode});
  record(ChangeKind::kDeleteNode, [&](ByteWriter& w) { w.varint(id); });
  ++counters.nodes_deleted;
  return {};
}

Status GraphMutations::State::delete_relationship(RelationshipId id) {
  if (reads() != nullptr) reads()->read_entity(id, true);
  if (id > kMaxEntityId || !writer.relationship_exists(id)) return missing(EntityKind::kRelationship, id);
  const RelationshipRecord r = writer.relationship(id);
  if (r.start == kNoId) return Error{ErrorCode::kCorruption, "the page with a relationship's nodes is damaged"};
  GRAFT_TRY(charge_indexed_text(EntityKind::kRelationship, id));
  GRAFT_TRY(remove_properties(EntityKind::kRelationship, id));
  writer.erase_relationship(id, r.type, r.start, r.end);
  remember({.kind = UndoRecord::Kind::kDeletedRelationship, .token = r.type, .id = id, .start = r.start, .end = r.end});
  if (is_checked()) {
    terms.write_entity(id, true);
    terms.write_relationship(r.type, r.start, r.end);
    terms.write_type_membership(r.type);
    if (writer.catalog().lookup().has_minimums()) {
      add_note({r.start, r.type, Note::Kind::kLostOutgoing});
      add_note({r.end, r.type, Note::Kind::kLostIncoming});
    }
  }
  record(ChangeKind::kDeleteRelationship, [&](ByteWriter& w) { w.varint(id); });
  ++counters.relationships_deleted;
  return {};
}

}  // namespace graft::graph
