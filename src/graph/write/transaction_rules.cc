// Constraints and typed schemas: immediate checks, and those at the end of a statement.

#include <algorithm>
#include <functional>

#include <absl/algorithm/container.h>
#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "graph/access/database_records.h"
#include "graph/catalog/schema_check.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/cypher_text.h"
#include "graph/value/nested_value.h"
#include "graph/write/counter_limits.h"
#include "graph/write/entity_rules.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// Clients look for Neo4j's code, and for its words about maps.
std::string words_for_no_plain_value(const Value& value, const std::string& key) {
  if (value.type() == ValueType::kList) {
    return fmt::format("Property `{}`: {}.", key,
                       std::ranges::any_of(value.items(), &Value::is_null)
                           ? "lists that hold null cannot be stored in properties"
                           : "a list in a property must hold values of one simple type");
  }
  const char* entries = value.type() != ValueType::kMap ? "" : value.as_map().empty() ? "{}" : "{...}";
  return fmt::format(
      "Property values can only be of primitive types or arrays thereof. Encountered: {}{}. The property is `{}`.",
      type_name(value.type()), entries, key);
}

}  // namespace

Status GraphMutations::State::check_key_size(const IndexDefinition& index, const IndexKey& key) {
  if (key.bytes.size() <= kMaxIndexKeyBytes || key.lengths.size() < index.keys.size())
    return {};  // a value is missing: no entry
  const char* remedy = index.unique ? "" : " until all members are upgraded and the format is released";
  return Error{ErrorCode::kConstraintViolation, "Property value is too large for index `" + index.name +
                                                    "`: a key may have " + std::to_string(kMaxIndexKeyBytes) +
                                                    " bytes" + remedy};
}

void GraphMutations::State::touch(EntityKind kind, uint64_t id) {
  if (!is_checked() || !writer.catalog().lookup().checks_presence(kind)) return;
  add_pending({id, kind == EntityKind::kRelationship, false});
}

// The option governs only the values that a statement brings. Replays, undos and copies ignore it.
Status GraphMutations::State::check_nesting_allowed(PropertyKeyId key, const Value& value) {
  if (value.is_null() || is_plain(value) || !writer.catalog().key_tokens().has(key)) return {};
  const bool has_parts = value.type() == ValueType::kMap || value.type() == ValueType::kList;
  if (has_parts && allows_nested_values) return {};
  const DatabaseRecord database = database_of(view).value_or(DatabaseRecord());
  allows_nested_values = database.options.nested_properties;
  if (has_parts && allows_nested_values) return {};
  std::string message = words_for_no_plain_value(value, writer.catalog().property_key_name(key));
  if (is_storable(value)) {
    message += fmt::format(" To store maps and nested lists, run ALTER DATABASE {} SET OPTION nestedProperties 'ON'.",
                           cypher_name(database.name));
  }
  return Error{ErrorCode::kType, std::move(message)};
}

// Like the nesting, this is checked only in the values that a statement brings, so that older data can be copied.
Status GraphMutations::State::check_timestamp(EntityKind kind, std::span<const uint32_t> tokens, PropertyKeyId key,
                                              const Value& value) const {
  const CatalogData& catalog = writer.catalog();
  if (!catalog.lookup().is_indexed(kind, key) || !is_mistaken_timestamp(value)) return {};
  for (const uint32_t token : tokens) {
    for (const IndexDefinition* index : catalog.lookup().indexes_on(kind, token, key)) {
      if (expire_after_ms(*index))
        return mistaken_timestamp_error(catalog, *index, kind == EntityKind::kNode ? "a node" : "a relationship");
    }
  }
  return {};
}

Status GraphMutations::State::check_new_values(EntityKind kind, std::span<const uint32_t> tokens,
                                               const PropertyList& properties) {
  for (const auto& [key, value] : properties) {
    GRAFT_TRY(check_nesting_allowed(key, value));
    GRAFT_TRY(check_timestamp(kind, tokens, key, value));
  }
  return {};
}

Status GraphMutations::State::check_value(EntityKind kind, uint64_t id, PropertyKeyId key, Value* value) {
  if (value->is_null()) return {};
  GRAFT_TRY_ASSIGN(const uint64_t bytes, stored_size(*value));
  if (is_nested(*value)) {
    WorkMeter::room_for(bytes);
    *value = with_sorted_keys(*value);
  }
  const CatalogData& catalog = writer.catalog();
  if (!catalog.lookup().checks_values(kind)) return {};
  if (reads() != nullptr && kind == EntityKind::kNode) reads()->read_labels(id);
  return check_property_rules(catalog, kind, writer.labels_or_type(kind, id), key, catalog.property_key_name(key),
                              value);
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
    GRAFT_TRY(uniqueness.check_plain(index, found, id, key, value));
    GRAFT_TRY(check_key_size(index, found));
    GRAFT_TRY(uniqueness.check_pair_unique(index, id, value));
    if (!indexed || !index.unique) continue;
    if (reads() != nullptr) reads()->read_index_value(index.id, found.bytes);
    uint64_t other = uniqueness.other_with_equal_key(index, found, id, key, value);
    if (other != kNoId) return uniqueness.duplicate(index, other);
  }
  return {};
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
    GRAFT_TRY(uniqueness.check_plain(index, key, id));
    GRAFT_TRY(check_key_size(index, key));
    if (!indexed || !index.unique) continue;
    if (reads() != nullptr) reads()->read_index_value(index.id, key.bytes);
    uint64_t other = uniqueness.other_with_equal_key(index, key, id);
    if (other != kNoId) return uniqueness.duplicate(index, other);
  }
  for (const ConstraintDefinition* on_label : catalog.lookup().constraints_on(EntityKind::kNode, label)) {
    const ConstraintDefinition& c = *on_label;
    if (c.kind != ConstraintKind::kPropertyType) continue;
    if (reads() != nullptr) reads()->read_property(id, false, c.keys[0]);
    if (!conforms(c.property_type, writer.property(EntityKind::kNode, id, c.keys[0])))
      return Error{ErrorCode::kConstraintViolation,
                   "Node(" + std::to_string(id) + "): a property is not " + c.property_type + " as constraint `" +
                       c.name + "` asks",
                   ErrorDetail::kPropertyType};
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
      return Error{ErrorCode::kConstraintViolation, rule + ", and the node has another value that you may not see",
                   ErrorDetail::kPropertyType};
    GRAFT_TRY(fits);
    return Error{ErrorCode::kConstraintViolation,
                 rule + ": set it to " + to_text(value) + " before the node gets the label",
                 ErrorDetail::kPropertyType};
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
  return check_end_labels(catalog, *schema, std::bind_front(has_label, start), std::bind_front(has_label, end));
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
    return Error{
        ErrorCode::kConstraintViolation,
        who + std::to_string(id) + ") with " + of + "` must have the property `" + catalog.property_key_name(key) + "`",
        ErrorDetail::kMissingProperty};
  };
  for (uint32_t token : writer.labels_or_type(kind, id))
    GRAFT_TRY(check_required_keys(catalog, kind, token, [&](PropertyKeyId key) { return present(token, key); }));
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
  return {ErrorCode::kConstraintViolation, text + ". To delete this node, you must first delete its relationships.",
          ErrorDetail::kRemainingRelationships};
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
