// Applies new indexes, constraints and schemas to existing data: immediately if there is little, else in slices.

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "graph/catalog/shape_rules.h"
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

Result<uint64_t> GraphMutations::State::check_range(const SchemaTask& task, uint64_t from, uint64_t max_entities) {
  // No read is recorded, since the lane's replay of a new rule checks the existing data again.
  const absl::Cleanup resume = [this, paused = std::exchange(read_set, nullptr)] { read_set = paused; };
  Result<uint64_t> next = rules.prove(task, from, max_entities);
  if (!next.ok() && restricted) return without_stored_values(next.error());
  return next;
}

Status GraphMutations::State::finish_check(const SchemaTask& task) {
  const CatalogData& before = writer.catalog();
  bool constraint = task.kind == SchemaTask::Kind::kCheckConstraint;
  const bool is_shared = constraint && !rules_of_proof(before, task.constraint).empty();
  if (constraint && !is_shared && before.constraint(task.constraint) == nullptr)
    return Error{ErrorCode::kConstraintNotFound, "No constraint called `" + task.constraint + "`"};
  if (!constraint && before.schema(task.entity, task.label_or_type) == nullptr)
    return Error{ErrorCode::kLabelNotFound, "the label or type has no schema"};
  const auto mark_as_checked = [&](const auto& rule) {
    auto checked = rule;
    checked.validating = false;
    catalog_editor.replace(rule, std::move(checked));
  };
  if (is_shared) GRAFT_TRY(accept_shared_proof(task.constraint));
  else if (constraint) mark_as_checked(*before.constraint(task.constraint));
  else mark_as_checked(*before.schema(task.entity, task.label_or_type));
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
  std::string proof;
  for (const ConstraintDefinition& c : state_->writer.catalog().constraints())
    if (c.backing_index == index && awaits_shared_proof(c)) proof = c.proof.id;
  GRAFT_TRY_ASSIGN(const bool has_more, state_->build_slice(index, max_entities, failure));
  // A failed build has removed its own constraint, and takes the other rules of its statement along.
  if (!proof.empty() && state_->writer.catalog().index(index) == nullptr) GRAFT_TRY(state_->reject_shared_proof(proof));
  return has_more;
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

Status GraphTransaction::finish_check(const SchemaTask& task) {
  GRAFT_TRY(state_->drop_replaced_rules(task.constraint));
  return state_->finish_check(task);
}

Status GraphTransaction::drop_checked(const SchemaTask& task) {
  if (task.kind == SchemaTask::Kind::kCheckConstraint) {
    const CatalogData& catalog = state_->writer.catalog();
    if (!rules_of_proof(catalog, task.constraint).empty()) return state_->reject_shared_proof(task.constraint);
    for (const LabelSchema& s : catalog.schemas())
      if (s.entity == EntityKind::kNode && task.constraint == primary_constraint(catalog, s.label_or_type))
        return drop_label_schema(s.entity, s.label_or_type);
    return drop_constraint(task.constraint);
  }
  return drop_label_schema(task.entity, task.label_or_type);
}

}  // namespace graft::graph
