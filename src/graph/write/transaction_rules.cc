// The checks of values and of unique indexes, and the notes for the checks at the commit (rules/rule_checker.h).

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "graph/access/database_records.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/cypher_text.h"
#include "graph/value/nested_value.h"
#include "graph/write/counter_limits.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/rules/entity_rules.h"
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

void GraphMutations::State::note_property(EntityKind kind, uint64_t id, PropertyKeyId key, bool is_removed) {
  if (!is_checked()) return;
  const SchemaLookup& lookup = writer.catalog().lookup();
  if (lookup.checks_at_commit(kind) && (is_removed || lookup.is_constrained(kind, key) || lookup.has_closed(kind)))
    add_note({id, key, Note::Kind::kProperty, kind});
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
  return writer.catalog().lookup().checks_values(kind) ? rules.check_value(kind, id, key, value) : Status();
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
    if (other != kNoId) return uniqueness.duplicate_by_write(index, other, id, key);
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
    if (other != kNoId) return uniqueness.duplicate_by_write(index, other, id);
  }
  return rules.check_values_for_label(id, label);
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

Status GraphMutations::State::check_notes(ChunkedBytes::Position from, RuleChecker::Scope scope) {
  rules.begin(scope);
  Note note;
  for (; pending.read(&from).copy(reinterpret_cast<char*>(&note), sizeof(note)) != 0; from += sizeof(note)) {
    if (note.kind == Note::Kind::kDeletedNode && !writer.node_exists(note.id)) {
      if (scope != RuleChecker::Scope::kOwnProperties && writer.has_relationships(note.id))
        return still_connected(note.id);
    } else {
      const ReplayCost before = writer.cost();
      GRAFT_TRY(rules.check(note));
      // Only conditions add to the cost. A replay must not be left half done by the meter's exception.
      if (scope != RuleChecker::Scope::kAllButCycles && writer.cost() > before)
        WorkMeter::steps(static_cast<size_t>((writer.cost() - before) / std::chrono::microseconds(1)));
    }
  }
  return rules.finish();
}

Status GraphMutations::State::check_pending(RuleChecker::Scope scope) {
  if (counters.catalog_bytes != 0 &&
      writer.reader().page(kMetaTable, kCatalogPage).size() + counters.catalog_bytes > kMaxGrowingPageBytes)
    return page_limit_reached("names and schema");
  GRAFT_TRY(check_changes_beside_undos());
  if (checked_notes == pending.end()) return {};
  GRAFT_TRY(check_notes(checked_notes, scope));
  checked_notes = pending.end();
  return {};
}

Status GraphMutations::check_properties_since(Savepoint savepoint) {
  GRAFT_CHECK(savepoint < state_->marks.size());
  GRAFT_TRY(state_->privileges.check_names());
  return state_->check_notes(state_->marks[savepoint].pending, RuleChecker::Scope::kOwnProperties);
}

bool GraphTransaction::awaits_costly_checks() const {
  if (state_->checked_notes == state_->pending.end()) return false;
  const SchemaLookup& lookup = state_->writer.catalog().lookup();
  return !lookup.constraints_of_kind(ConstraintKind::kCondition).empty() ||
         !lookup.constraints_of_kind(ConstraintKind::kAcyclic).empty();
}

}  // namespace graft::graph
