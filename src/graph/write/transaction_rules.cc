// Constraints and typed schemas: immediate checks, and those at the end of a statement.

#include <algorithm>

#include <absl/algorithm/container.h>

#include "graph/access/database_records.h"
#include "graph/catalog/schema_check.h"
#include "graph/pages/btree.h"
#include "graph/read/equal_seek.h"
#include "graph/read/pair_unique.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/stored_format.h"
#include "graph/value/value_order.h"
#include "graph/write/counter_limits.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

Status check_key_size(const IndexDefinition& index, const IndexKey& key) {
  constexpr size_t kMost = kMaxTreeKeyBytes - sizeof(uint64_t);                        // the entity's id follows
  if (key.bytes.size() <= kMost || key.lengths.size() < index.keys.size()) return {};  // a value is missing: no entry
  const char* remedy = index.unique ? "" : " until all members are upgraded and the format is released";
  return Error{ErrorCode::kConstraintViolation, "Property value is too large for index `" + index.name +
                                                    "`: a key may have " + std::to_string(kMost) + " bytes" + remedy};
}

// Of a storable value. The strings of a list may share their memory, but each is stored in full.
uint64_t bytes_with_items(const Value& value) {
  uint64_t bytes = value.heap_bytes();
  if (value.type() == ValueType::kList && value.list_size() != 0 && value.list_item(0).heap_bytes() != 0)
    for (const Value& item : value.items()) bytes += item.heap_bytes();
  return bytes;
}

bool has_list_or_bytes(const IndexKey& key) {
  size_t begin = 0;
  return std::ranges::any_of(key.lengths, [&](size_t end) {
    const int tag = static_cast<uint8_t>(key.bytes[std::exchange(begin, end)]);
    return tag == order_rank(ValueType::kList) || tag == order_rank(ValueType::kBytes);
  });
}

// Members replay the check of a constraint, so they may tighten it only when all of them know the rule. A database that
// is being restored takes the entities of its backup, which may predate the rule.
bool compares_bytes_with_lists(const GraphView& view) {
  if (!may_write_format(view, kFormatWithBytesAsLists)) return false;
  const std::optional<DatabaseRecord> database = database_of(view);
  return !database || !database->copying;
}

}  // namespace

uint64_t GraphMutations::State::other_with_equal_key(const IndexDefinition& index, const IndexKey& encoded, uint64_t id,
                                                     PropertyKeyId key, const Value& value) const {
  const GraphView all(writer.graph(), nullptr);  // no read set is needed, since a commit checks again
  if (!has_list_or_bytes(encoded) || !compares_bytes_with_lists(all))
    return writer.other_with_key(index, encoded.bytes, id);
  std::vector<Value> values;
  values.reserve(index.keys.size());
  for (const PropertyKeyId k : index.keys) values.push_back(k == key ? value : writer.property(index.entity, id, k));
  const std::unique_ptr<NodeCursor> equal = seek_equal(all, index.id, values, EmptyForms::kDifferent);
  for (uint64_t other = kNoId; equal->next({&other, 1}) > 0;)
    if (other != id) return other;
  return kNoId;
}

void GraphMutations::State::touch(EntityKind kind, uint64_t id) {
  if (!recording || !writer.catalog().lookup().checks_presence(kind)) return;
  add_pending({id, kind == EntityKind::kRelationship, false});
}

// twin: the other entity with the same values, when both exist.
Error GraphMutations::State::duplicate(const IndexDefinition& index, uint64_t other, uint64_t twin) const {
  const CatalogData& catalog = writer.catalog();
  bool node = index.entity == EntityKind::kNode;
  const RestrictedReads* reads = seen().restriction();
  auto hidden = [&](uint64_t id) {
    return id != kNoId && std::any_of(index.keys.begin(), index.keys.end(),
                                      [&](PropertyKeyId key) { return !reads->sees_property(index.entity, id, key); });
  };
  const bool secret = reads != nullptr && (hidden(other) || hidden(twin));
  std::string text = node ? "Node(" : "Relationship(";
  if (secret) {
    text = std::string(node ? "A node" : "A relationship") + " that you may not see in full already exists with the ";
  } else if (twin == kNoId) {
    text += std::to_string(other) + ") already exists with ";
  } else {
    text = "Both " + text + std::to_string(std::min(other, twin)) + (node ? ") and Node(" : ") and Relationship(") +
           std::to_string(std::max(other, twin)) + ") have the ";
  }
  text += node ? "label `" + catalog.label_name(index.labels_or_types[0])
               : "type `" + catalog.type_name(index.labels_or_types[0]);
  text += index.keys.size() == 1 ? "` and property " : "` and properties ";
  for (size_t i = 0; i < index.keys.size(); ++i) {
    if (i > 0) text += ", ";
    text += "`" + catalog.property_key_name(index.keys[i]) + "`";
    if (!secret) text += " = " + to_text(writer.property(index.entity, other, index.keys[i]));
  }
  return {ErrorCode::kConstraintViolation, text};
}

Status GraphMutations::State::check_value(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value) {
  if (value->is_null()) return {};
  if (!is_storable(*value))
    return Error{ErrorCode::kType,
                 "Property values can only be of primitive types or arrays of one such type without nulls; "
                 "this is not: " +
                     std::string(type_name(value->type()))};
  if (bytes_with_items(*value) > kMaxGrowingPageBytes)
    return Error{ErrorCode::kTransactionTooLarge, "A property value of more than 2 GiB cannot be stored. Split it."};
  const CatalogData& catalog = writer.catalog();
  if (!catalog.lookup().checks_values(kind)) return {};
  if (reads() != nullptr && kind == EntityKind::kNode) reads()->read_labels(id);
  const std::span<const uint32_t> tokens = writer.labels_or_type(kind, id);
  const std::string& name = catalog.property_key_name(key);
  size_t schemas = 0;
  bool declared = false;
  for (uint32_t token : tokens) {
    if (const LabelSchema* schema = catalog.schema(kind, token)) {
      ++schemas;
      for (const SchemaField& field : schema->fields) {
        if (field.name != name) continue;
        declared = true;
        GRAFT_TRY(fit_field(field, value));
      }
    }
    for (const ConstraintDefinition* c : catalog.lookup().constraints_on(kind, token)) {
      if (c->kind != ConstraintKind::kPropertyType || !absl::c_linear_search(c->keys, key)) continue;
      if (!conforms(c->property_type, *value))
        return Error{ErrorCode::kConstraintViolation, "Property `" + name + "` must be " + c->property_type +
                                                          " (constraint `" + c->name + "`), not " + to_text(*value)};
    }
  }
  if (schemas != 0 && schemas == tokens.size() && !declared) {
    const std::string& owner = kind == EntityKind::kNode ? catalog.label_name(tokens[0]) : catalog.type_name(tokens[0]);
    return Error{ErrorCode::kConstraintViolation, "`" + owner + "` has no field `" + name + "` in its schema"};
  }
  return {};
}

Status GraphMutations::State::check_unique(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value) {
  IndexKey& found = checked_key;
  const SchemaLookup& lookup = writer.catalog().lookup();
  // Another label would bring other indexes.
  if (reads() != nullptr && kind == EntityKind::kNode && lookup.is_constrained(kind, key)) reads()->read_labels(id);
  for (const IndexDefinition* covering : writer.indexes_of(kind, id, key)) {
    const IndexDefinition& index = *covering;
    if (!has_tree(index)) continue;
    bool indexed = writer.index_key_with(index, id, key, value, &found);
    GRAFT_TRY(check_key_size(index, found));
    GRAFT_TRY(check_pair_unique(index, id, value));
    if (!indexed || !index.unique) continue;
    if (reads() != nullptr) reads()->read_index_value(index.id, found.bytes);
    uint64_t other = other_with_equal_key(index, found, id, key, value);
    if (other != kNoId) return duplicate(index, other);
  }
  return {};
}

// Not recorded in the read set: a commit checks again.
Status GraphMutations::State::check_pair_unique(const IndexDefinition& index, RelationshipId id,
                                                const Value& value) const {
  if (!is_pair_unique(index)) return {};
  const RelationshipRecord ends = writer.relationship(id);
  const RelationshipId other = find_in_pair(GraphView(writer.graph(), nullptr), index, ends.start, ends.end, value, id);
  if (other == kNoId) return {};
  Error error = duplicate(index, other);
  error.message += " between the same two nodes";
  return error;
}

// Checks the node's values against the rules of a label that it is about to get.
Status GraphMutations::State::check_new_label(NodeId id, LabelId label) {
  const CatalogData& catalog = writer.catalog();
  IndexKey key;
  for (const IndexDefinition* on_label : catalog.lookup().indexes_on(EntityKind::kNode, label)) {
    const IndexDefinition& index = *on_label;
    if (!has_tree(index)) continue;
    if (reads() != nullptr && index.unique)
      for (PropertyKeyId k : index.keys) reads()->read_property(id, false, k);
    const bool indexed = writer.index_key(index, id, &key);
    GRAFT_TRY(check_key_size(index, key));
    if (!indexed || !index.unique) continue;
    if (reads() != nullptr) reads()->read_index_value(index.id, key.bytes);
    uint64_t other = other_with_equal_key(index, key, id);
    if (other != kNoId) return duplicate(index, other);
  }
  for (const ConstraintDefinition* on_label : catalog.lookup().constraints_on(EntityKind::kNode, label)) {
    const ConstraintDefinition& c = *on_label;
    if (c.kind != ConstraintKind::kPropertyType) continue;
    if (reads() != nullptr) reads()->read_property(id, false, c.keys[0]);
    if (!conforms(c.property_type, writer.property(EntityKind::kNode, id, c.keys[0])))
      return Error{ErrorCode::kConstraintViolation, "Node(" + std::to_string(id) + "): a property is not " +
                                                        c.property_type + " as constraint `" + c.name + "` asks"};
  }
  const LabelSchema* schema = catalog.schema(EntityKind::kNode, label);
  if (schema == nullptr) return {};
  for (const SchemaField& field : schema->fields) {
    auto k = catalog.property_key(field.name);
    if (!k) continue;
    if (reads() != nullptr) reads()->read_property(id, false, *k);
    const Value stored = writer.property(EntityKind::kNode, id, *k);
    Value value = stored;
    const Status fits = fit_field(field, &value);
    // A new label converts nothing. An integer may stay in a field for floats, as it compares like one.
    if (fits.ok() && (value.type() == stored.type() || value.type() == ValueType::kFloat)) continue;
    const std::string rule = "Field `" + field.name + "` is " + field.type;
    const RestrictedReads* restriction = seen().restriction();
    if (restriction != nullptr && !restriction->sees_property(EntityKind::kNode, id, *k))
      return Error{ErrorCode::kConstraintViolation, rule + ", and the node has another value that you may not see"};
    GRAFT_TRY(fits);
    return Error{ErrorCode::kConstraintViolation,
                 rule + ": set it to " + to_text(value) + " before the node gets the label"};
  }
  return {};
}

Status GraphMutations::State::check_ends(TypeId type, NodeId start, NodeId end) {
  const CatalogData& catalog = writer.catalog();
  const LabelSchema* schema = catalog.schema(EntityKind::kRelationship, type);
  if (schema == nullptr || schema->end_labels.empty()) return {};
  if (reads() != nullptr) {
    reads()->read_labels(start);
    reads()->read_labels(end);
  }
  auto has_label = [&](NodeId id, const std::string& name) {
    auto label = catalog.label(name);
    if (!label) return false;
    const std::vector<LabelId>& labels = writer.label_sets().set(writer.label_set_of(id));
    return std::binary_search(labels.begin(), labels.end(), *label);
  };
  for (const auto& [from, to] : schema->end_labels)
    if (has_label(start, from) && has_label(end, to)) return {};
  return Error{ErrorCode::kConstraintViolation,
               "Relationship type `" + catalog.type_name(type) +
                   "` does not join nodes with these labels (its schema lists the pairs)"};
}

// Existence constraints, keys and required fields.
Status GraphMutations::State::check_present(EntityKind kind, uint64_t id) {
  const CatalogData& catalog = writer.catalog();
  bool relationship = kind == EntityKind::kRelationship;
  if (reads() != nullptr && !relationship) reads()->read_labels(id);
  auto present = [&](uint32_t token, PropertyKeyId key) -> Status {
    if (reads() != nullptr) reads()->read_property(id, relationship, key);
    if (writer.has_property(kind, id, key)) return {};
    std::string who = relationship ? "Relationship(" : "Node(";
    std::string of = relationship ? "type `" + catalog.type_name(token) : "label `" + catalog.label_name(token);
    return Error{ErrorCode::kConstraintViolation, who + std::to_string(id) + ") with " + of +
                                                      "` must have the property `" + catalog.property_key_name(key) +
                                                      "`"};
  };
  for (uint32_t token : writer.labels_or_type(kind, id)) {
    for (const ConstraintDefinition* c : catalog.lookup().constraints_on(kind, token)) {
      if (c->kind != ConstraintKind::kExists && c->kind != ConstraintKind::kKey) continue;
      for (PropertyKeyId key : c->keys) GRAFT_TRY(present(token, key));
    }
    const LabelSchema* schema = catalog.schema(kind, token);
    if (schema == nullptr) continue;
    for (const SchemaField& field : schema->fields) {
      if (field.optional) continue;
      GRAFT_TRY(present(token, *catalog.property_key(field.name)));
    }
  }
  return {};
}

Error GraphMutations::State::still_connected(NodeId id) const {
  const std::string text = "Cannot delete node<" + std::to_string(id) + ">, because it still has relationships";
  const RestrictedReads* reads = seen().restriction();
  bool visible = reads == nullptr;
  NeighbourCursor cursor;
  NeighbourRun run;
  view.expand(id, Direction::kBoth, {}, &cursor);
  while (!visible && cursor.next(&run)) {
    const bool type = reads->filter().traverse(EntityKind::kRelationship).covers(run.type);
    for (uint32_t i = 0; type && !visible && i < run.count; ++i)
      visible = run.neighbour(i) == id || reads->sees_node(run.neighbour(i));
  }
  if (!visible) return {ErrorCode::kForbidden, text + " that you may not see."};
  return {ErrorCode::kConstraintViolation, text + ". To delete this node, you must first delete its relationships."};
}

Status GraphMutations::State::check_pending() {
  if (counters.catalog_bytes != 0 &&
      writer.reader().page(kMetaTable, kCatalogPage).size() + counters.catalog_bytes > kMaxGrowingPageBytes)
    return page_limit_reached("names and schema");
  Pending p{};
  for (ChunkedBytes::Position at = 0; pending.read(&at).copy(reinterpret_cast<char*>(&p), sizeof(p)) != 0;) {
    at += sizeof(p);
    if (p.deleted) {
      if (!writer.node_exists(p.id) && writer.has_relationships(p.id)) return still_connected(p.id);
      continue;
    }
    bool exists = p.relationship ? writer.relationship_exists(p.id) : writer.node_exists(p.id);
    if (exists) GRAFT_TRY(check_present(p.relationship ? EntityKind::kRelationship : EntityKind::kNode, p.id));
  }
  pending.truncate(0);
  return {};
}

}  // namespace graft::graph
