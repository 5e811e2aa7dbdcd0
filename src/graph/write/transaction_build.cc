// Applies new indexes, constraints and schemas to existing data: immediately if there is little, else in slices.

#include <algorithm>

#include <absl/algorithm/container.h>

#include "graph/catalog/schema_check.h"
#include "graph/read/block_sequence.h"
#include "graph/read/hidden_values.h"
#include "graph/read/pair_unique.h"
#include "graph/search/search_terms.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

namespace {

std::string joined(const CatalogData& catalog, const std::vector<PropertyKeyId>& keys) {
  std::string text;
  for (PropertyKeyId key : keys) text += (text.empty() ? "" : ", ") + catalog.property_key_name(key);
  return text;
}

// Less than is built at once, because one slice follows another.
constexpr uint64_t kSliceTextBytes = GraphTransaction::kTextBuiltAtOnce / 16;

// Whether the cost of indexing a value grows with its length.
bool splits_text(const IndexDefinition& index) {
  return index.kind == IndexKind::kFulltext || index.kind == IndexKind::kText;
}

Status too_much_text() { return Error{ErrorCode::kTimeout, "Indexing this much text would exceed the time limit"}; }

}  // namespace

bool GraphMutations::State::is_large(EntityKind entity, const std::vector<uint32_t>& tokens) const {
  bool nodes = entity == EntityKind::kNode;
  GraphView everything(writer.graph(), nullptr);
  uint64_t all = nodes ? everything.node_count() : everything.relationship_count();
  if (tokens.size() != 1) return all > kBuiltAtOnce;  // the build visits them all
  return (nodes ? everything.node_count(tokens[0]) : everything.relationship_count(tokens[0])) > kBuiltAtOnce;
}

uint64_t GraphMutations::State::entities_within_text(const IndexDefinition& index, uint64_t from, uint64_t max_entities,
                                                     uint64_t max_bytes) const {
  if (!splits_text(index)) return max_entities;
  const uint32_t token = index.labels_or_types.size() == 1 ? index.labels_or_types[0] : kNoToken;
  uint64_t entities = 0, bytes = 0;
  const Status all = walk_entities(view, index.entity, token, max_entities, &from, [&](uint64_t id) -> Status {
    ++entities;
    for (PropertyKeyId key : index.keys) bytes += writer.property(index.entity, id, key).heap_bytes();
    return bytes <= max_bytes ? Status() : too_much_text();
  });
  return all.ok() ? max_entities : entities;
}

Status GraphMutations::State::charge_text_of_label(NodeId id, LabelId label) {
  if (!recording) return {};
  uint64_t bytes = 0;
  for (const IndexDefinition* index : writer.catalog().lookup().indexes_on(EntityKind::kNode, label)) {
    if (!splits_text(*index)) continue;
    for (PropertyKeyId indexed : index->keys) bytes += writer.property(EntityKind::kNode, id, indexed).heap_bytes();
  }
  return charge(bytes * kCostOfTextByte);
}

Status GraphMutations::State::charge_indexed_text(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& added) {
  if (!recording) return {};
  uint64_t bytes = 0;
  for (const IndexDefinition* index : writer.indexes_of(kind, id, key)) {
    if (!splits_text(*index)) continue;
    for (PropertyKeyId indexed : index->keys) {
      if (key == kNoToken || key == indexed)
        bytes += writer.property(kind, id, indexed).heap_bytes() + added.heap_bytes();
    }
  }
  return charge(bytes * kCostOfTextByte);
}

// Adds the entity's entries to the index. Writes have left them to the build.
Status GraphMutations::State::index_existing(const IndexDefinition& index, uint64_t id) {
  if (!writer.covers(index, id)) return {};
  const SearchTerms search_terms = search_terms_of(index);
  const bool backfills = search_terms == SearchTerms::kBackfilling && index.state == IndexState::kOnline;
  // An index that is built at once is undone as a whole.
  auto added = [&](uint32_t key) {
    if (index.state == IndexState::kPopulating || backfills)
      remember({.kind = UndoRecord::Kind::kIndexEntry, .token = index.id, .id = id, .start = key});
  };
  if (has_search_pages(index) || backfills || search_terms == SearchTerms::kComplete) {
    for (PropertyKeyId key : index.keys)
      if (writer.change_search_entry(index, id, key, writer.property(index.entity, id, key), true)) added(key);
  }
  if (!has_tree(index) || backfills) return {};
  IndexKey key;
  if (!writer.index_key(index, id, &key)) {
    if (key.lengths.size() < index.keys.size()) return {};
    return Error{ErrorCode::kConstraintViolation,
                 "Property value is too large to index, please see index documentation for limitations. Index `" +
                     index.name + "`: a key may have " + std::to_string(kMaxTreeKeyBytes - 8) + " bytes, entity " +
                     std::to_string(id) + " has more"};
  }
  uint64_t other = index.unique ? other_with_equal_key(index, key, id) : kNoId;
  if (other != kNoId) return duplicate(index, other, id);
  if (is_pair_unique(index)) GRAFT_TRY(check_pair_unique(index, id, writer.property(index.entity, id, index.keys[0])));
  writer.change_index_entry(index, key, id, true);
  added(kNoToken);
  return {};
}

Status GraphMutations::State::build_range(const IndexDefinition& index, uint64_t max_entities, uint64_t* next) {
  uint32_t token = index.labels_or_types.size() == 1 ? index.labels_or_types[0] : kNoToken;
  writer.note_writes_in(nullptr);  // covered by the term for rules
  Status status = walk_entities(view, index.entity, token, max_entities, next,
                                [&](uint64_t id) { return index_existing(index, id); });
  writer.note_writes_in(recording ? &terms : nullptr);
  return status;
}

Status GraphMutations::State::build_whole(const IndexDefinition& index) {
  uint64_t next = 0;
  return build_range(index, kNoId, &next);
}

// A change that does not concern readers of the catalog: the index serves them as before, or not yet.
void GraphMutations::State::change_index(const IndexDefinition& changed) {
  remember_catalog();
  CatalogData& catalog = writer.edit_catalog();
  for (IndexDefinition& d : catalog.edit_indexes())
    if (d.id == changed.id) d = changed;
}

void GraphMutations::State::change_progress(IndexId index, uint64_t next) {
  uint64_t before = writer.index_progress(index);
  if (before == next) return;
  remember({.kind = UndoRecord::Kind::kIndexProgress, .token = index, .id = before});
  writer.set_index_progress(index, next);
}

// The index of a constraint is removed with it, and with the schema if it backs that schema's primary key; any other
// index stays, so that people can see why it failed.
void GraphMutations::State::fail_index(const IndexDefinition& index, const std::string& why) {
  change_progress(index.id, 0);
  remember({.kind = UndoRecord::Kind::kDroppedIndex, .token = index.id});
  writer.forget_index(index.id);
  remember_catalog();
  CatalogData& catalog = writer.edit_catalog();
  size_t owners = std::erase_if(catalog.edit_constraints(), [&](const ConstraintDefinition& c) {
    if (c.backing_index != index.id) return false;
    std::erase_if(catalog.edit_schemas(), [&](const LabelSchema& s) {
      return s.entity == EntityKind::kNode && c.name == primary_constraint(catalog, s.label_or_type);
    });
    return true;
  });
  if (owners != 0) {
    std::erase_if(catalog.edit_indexes(), [&](const IndexDefinition& d) { return d.id == index.id; });
  } else {
    for (IndexDefinition& d : catalog.edit_indexes()) {
      if (d.id != index.id) continue;
      d.state = IndexState::kFailed;
      d.failure = why;
    }
  }
}

Result<bool> GraphMutations::State::build_slice(IndexId id, uint64_t max_entities, std::string* failure) {
  const IndexDefinition* found = writer.catalog().index(id);
  if (found == nullptr) return Error{ErrorCode::kIndexNotFound, "no index " + std::to_string(id)};
  IndexDefinition index = successor_of(*found).value_or(*found);
  const bool backfills = needs_backfill(GraphView(writer.graph(), nullptr), index);
  if (!backfills && (index.state != IndexState::kPopulating || !has_pages(index))) return false;
  if (backfills && search_terms_of(index) == SearchTerms::kAbsent) {
    set_search_terms(SearchTerms::kBackfilling, &index);
    change_index(index);
  }
  record(ChangeKind::kBuildIndexSlice, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(max_entities);
  });
  uint64_t next = writer.index_progress(index.id);
  Status status = build_range(index, max_entities, &next);
  if (!status.ok()) {
    std::string why = status.error().message;
    for (const ConstraintDefinition& c : writer.catalog().constraints())
      if (c.backing_index == id) why = creation_failed(c, why).message;
    if (failure != nullptr) *failure = why;
    fail_index(index, why);
    return false;
  }
  change_progress(index.id, next == kNoId ? 0 : next);
  if (next != kNoId) return true;
  index.state = IndexState::kOnline;
  if (backfills) set_search_terms(SearchTerms::kComplete, &index);
  if (index.id == id) change_index(index);
  else finish_rebuild(id, index);
  return false;
}

Error GraphMutations::State::creation_failed(const ConstraintDefinition& c, const std::string& why) const {
  static constexpr std::string_view kNames[] = {"UNIQUENESS", "KEY", "PROPERTY EXISTENCE", "PROPERTY TYPE"};
  const CatalogData& catalog = writer.catalog();
  bool node = c.entity == EntityKind::kNode;
  std::string type(kNames[static_cast<size_t>(c.kind)]);
  if (c.kind != ConstraintKind::kUnique || !node) type = (node ? "NODE " : "RELATIONSHIP ") + type;
  std::string keys = " {" + joined(catalog, c.keys) + "}";
  std::string schema = node ? "(:" + catalog.label_name(c.label_or_type) + keys + ")"
                            : "()-[:" + catalog.type_name(c.label_or_type) + keys + "]-()";
  return {ErrorCode::kConstraintCreationFailed,
          "Unable to create Constraint( name='" + c.name + "', type='" + type + "', schema=" + schema + " ):\n" + why};
}

Status GraphMutations::State::check_entity(const ConstraintDefinition& c, uint64_t id) {
  if (!absl::c_linear_search(writer.labels_or_type(c.entity, id), c.label_or_type)) return {};
  for (PropertyKeyId key : c.keys) {
    const bool of_type = c.kind == ConstraintKind::kPropertyType;
    const Value value = of_type ? writer.property(c.entity, id, key) : Value();
    if (of_type ? conforms(c.property_type, value) : writer.has_property(c.entity, id, key)) continue;
    const CatalogData& catalog = writer.catalog();
    bool node = c.entity == EntityKind::kNode;
    std::string who = (node ? "Node(" : "Relationship(") + std::to_string(id) + ") with " +
                      (node ? "label `" : "type `") +
                      (node ? catalog.label_name(c.label_or_type) : catalog.type_name(c.label_or_type)) + "`";
    std::string rule = of_type ? " required to have property `" + catalog.property_key_name(key) + "` of type `" +
                                     c.property_type + "`, but it is " + to_text(value)
                               : " must have the property `" + catalog.property_key_name(key) + "`";
    return creation_failed(c, who + rule);
  }
  return {};
}

Status GraphMutations::State::check_entity(const LabelSchema& schema, uint64_t id) {
  if (!absl::c_linear_search(writer.labels_or_type(schema.entity, id), schema.label_or_type)) return {};
  GRAFT_TRY(check_present(schema.entity, id));
  for (PropertyKeyId key : writer.property_keys(schema.entity, id)) {
    Value value = writer.property(schema.entity, id, key), fitted = value;
    GRAFT_TRY(check_value(schema.entity, id, key, &fitted));
    if (!identical(value, fitted))
      return Error{ErrorCode::kConstraintViolation, "existing value " + to_text(value) + " of `" +
                                                        writer.catalog().property_key_name(key) + "` does not fit"};
  }
  if (schema.entity == EntityKind::kNode) return {};
  RelationshipRecord r = writer.relationship(id);
  if (writer.node_exists(r.start) && writer.node_exists(r.end)) return check_ends(r.type, r.start, r.end);
  return {};
}

Result<uint64_t> GraphMutations::State::check_range(const SchemaTask& task, uint64_t from, uint64_t max_entities) {
  const CatalogData& catalog = writer.catalog();
  uint64_t next = from;
  std::shared_ptr<ReadSet> paused = std::exchange(read_set, nullptr);  // covered by the term for rules
  Status status;
  if (task.kind == SchemaTask::Kind::kCheckConstraint) {
    const ConstraintDefinition* constraint = catalog.constraint(task.constraint);
    if (constraint == nullptr)
      status = Error{ErrorCode::kConstraintNotFound, "No constraint called `" + task.constraint + "`"};
    else
      status = walk_entities(view, constraint->entity, constraint->label_or_type, max_entities, &next,
                             [&](uint64_t id) { return check_entity(*constraint, id); });
  } else {
    const LabelSchema* schema = catalog.schema(task.entity, task.label_or_type);
    if (schema == nullptr) status = Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
    else
      status = walk_entities(view, task.entity, task.label_or_type, max_entities, &next,
                             [&](uint64_t id) { return check_entity(*schema, id); });
    if (!status.ok() && status.error().code == ErrorCode::kConstraintViolation)
      status = Error{ErrorCode::kConstraintCreationFailed, status.error().message};
  }
  read_set = std::move(paused);
  if (!status.ok()) return seen().restriction() != nullptr ? without_stored_values(status.error()) : status.error();
  return next;
}

Status GraphMutations::State::finish_check(const SchemaTask& task) {
  const CatalogData& before = writer.catalog();
  bool constraint = task.kind == SchemaTask::Kind::kCheckConstraint;
  if (constraint && before.constraint(task.constraint) == nullptr)
    return Error{ErrorCode::kConstraintNotFound, "No constraint called `" + task.constraint + "`"};
  if (!constraint && before.schema(task.entity, task.label_or_type) == nullptr)
    return Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
  remember_catalog();
  CatalogData& catalog = writer.edit_catalog();
  if (constraint) {
    for (ConstraintDefinition& c : catalog.edit_constraints())
      if (c.name == task.constraint) c.validating = false;
  } else {
    for (LabelSchema& s : catalog.edit_schemas())
      if (s.entity == task.entity && s.label_or_type == task.label_or_type) s.validating = false;
  }
  record(ChangeKind::kRuleChecked, [&](ByteWriter& w) {
    w.u8(static_cast<uint8_t>(task.kind));
    w.u8(static_cast<uint8_t>(task.entity));
    w.bytes(task.constraint);
    w.varint(task.label_or_type);
  });
  return {};
}

Result<bool> GraphTransaction::index_build_slice(IndexId index, uint64_t max_entities, std::string* failure) {
  GRAFT_TRY(state_->rebuild_if_outdated(index));
  return state_->build_slice(index, max_entities, failure);
}

// No kind of change says that an index has failed, so it is dropped, and created again in that state.
Status GraphTransaction::fail_build(const SchemaTask& task, std::string why) {
  const IndexDefinition* found = state_->writer.catalog().index(task.index);
  if (found == nullptr || found->state != IndexState::kPopulating) return {};
  if (!task.constraint.empty()) {
    SchemaTask check = task;
    check.kind = SchemaTask::Kind::kCheckConstraint;
    return drop_checked(check);
  }
  IndexDefinition failed = *found;
  failed.state = IndexState::kFailed;
  failed.failure = std::move(why);
  GRAFT_TRY(state_->apply_drop_index(failed.id));
  return state_->apply_create_index(std::move(failed));
}

uint64_t GraphTransaction::slice_size(IndexId index, uint64_t max_entities) const {
  const IndexDefinition* found = state_->writer.catalog().index(index);
  if (found == nullptr) return max_entities;
  const uint64_t from = state_->writer.index_progress(successor_of(*found).value_or(*found).id);
  return state_->entities_within_text(*found, from, max_entities, kSliceTextBytes);
}

Result<uint64_t> GraphTransaction::check_existing(const SchemaTask& task, uint64_t from, uint64_t max_entities) {
  return state_->check_range(task, from, max_entities);
}

Status GraphTransaction::finish_check(const SchemaTask& task) { return state_->finish_check(task); }

Status GraphTransaction::drop_checked(const SchemaTask& task) {
  if (task.kind == SchemaTask::Kind::kCheckConstraint) {
    const CatalogData& catalog = state_->writer.catalog();
    for (const LabelSchema& s : catalog.schemas())
      if (s.entity == EntityKind::kNode && task.constraint == primary_constraint(catalog, s.label_or_type))
        return drop_label_schema(s.entity, s.label_or_type);
    return drop_constraint(task.constraint);
  }
  return drop_label_schema(task.entity, task.label_or_type);
}

}  // namespace graft::graph
