// Applies new indexes, constraints and schemas to existing data: immediately if there is little, else in slices.

#include <algorithm>

#include <absl/algorithm/container.h>

#include "graph/catalog/schema_check.h"
#include "graph/read/block_sequence.h"
#include "graph/read/hidden_values.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

namespace {

// Less than is built at once, because one slice follows another.
constexpr uint64_t kSliceTextBytes = GraphTransaction::kTextBuiltAtOnce / 16;

}  // namespace

Status GraphMutations::State::charge_text_of_label(NodeId id, LabelId label) {
  if (!is_checked()) return {};
  uint64_t bytes = 0;
  for (const IndexDefinition* index : writer.catalog().lookup().indexes_on(EntityKind::kNode, label)) {
    if (!splits_text(*index)) continue;
    for (PropertyKeyId indexed : index->keys) bytes += writer.property(EntityKind::kNode, id, indexed).heap_bytes();
  }
  return charge(bytes * kCostOfTextByte);
}

Status GraphMutations::State::charge_indexed_text(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& added) {
  if (!is_checked()) return {};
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

// Must not run during replay, because the wanted version may depend on this process's libraries.
Status GraphMutations::State::rebuild_if_outdated(IndexId id) {
  const IndexDefinition* index = writer.catalog().index(id);
  if (index == nullptr || index->kind != IndexKind::kFulltext) return {};
  const AnalysisVersion wanted = cluster_analysis(GraphView(writer.graph(), nullptr));
  return needs_successor(*index, wanted) ? begin_rebuild(id, ids.index(), next_analysis(*index, wanted)) : Status();
}

Status GraphMutations::State::begin_rebuild(IndexId id, IndexId successor, const AnalysisVersion& version) {
  GRAFT_TRY(index_builder.begin_rebuild(id, successor, version));
  record(ChangeKind::kRebuildIndex, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(successor);
    encode_analysis(version, &w);
  });
  return {};
}

Result<bool> GraphMutations::State::build_slice(IndexId id, uint64_t max_entities, std::string* failure) {
  const IndexDefinition* index = writer.catalog().index(id);
  if (index == nullptr) return Error{ErrorCode::kIndexNotFound, "no index " + std::to_string(id)};
  if (!index_builder.has_work(*index)) return false;
  record(ChangeKind::kBuildIndexSlice, [&](ByteWriter& w) {
    w.varint(id);
    w.varint(max_entities);
  });
  return index_builder.build_slice(*index, max_entities, failure);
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
    return creation_failed(writer.catalog(), c, who + rule);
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
  return state_->index_builder.entities_within_text(*found, from, max_entities, kSliceTextBytes);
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
