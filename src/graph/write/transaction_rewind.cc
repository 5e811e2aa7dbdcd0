// Reconstructs a past state by undoing the later commits. Constraints are not checked, since each intermediate state
// once existed.

#include "graph/history/schema_changes.h"
#include "graph/read/proven_rules.h"
#include "graph/read/stored_format.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

// A commit's events can be undone in any order, because the writer tolerates temporarily dangling relationships.
Status GraphMutations::State::rewind_event(const Event& event) {
  const EntityKind kind = event.entity.kind();
  const uint64_t id = event.entity.id();
  const bool node = event.entity.is_node();
  if (exists(view, event.entity) == (event.operation == Operation::kDelete)) return damaged_history();
  if (event.operation == Operation::kCreate) return node ? delete_node(id) : delete_relationship(id);
  if (event.operation == Operation::kDelete) {
    const RelationshipRecord& r = event.relationship;
    if (node) writer.insert_node(id, writer.label_set_id(event.labels_removed, false).value());
    else if (!writer.insert_relationship(id, r.type, r.start, r.end)) return damaged_history();
  } else {
    GRAFT_TRY(change_labels(id, event.labels_added, false));
    GRAFT_TRY(change_labels(id, event.labels_removed, true));
  }
  for (const auto& [key, value] : event.before)
    writer.set_property(kind, id, key, writer.property(kind, id, key), value);
  return {};
}

Status GraphMutations::State::rewind_schema(SchemaChanges reverted) {
  for (const LabelSchema& schema : reverted.added.schemas) apply_drop_schema(schema.entity, schema.label_or_type);
  // Before kFormatWithProvenRulesInHistory, the beginning of a build was recorded. That build may be gone already.
  for (const ConstraintDefinition& c : reverted.added.constraints)
    if (writer.catalog().constraint(c.name) != nullptr) GRAFT_TRY(apply_drop_constraint(c.name));
  for (const IndexDefinition& added : reverted.added.indexes)
    if (const IndexDefinition* index = writer.catalog().index(added.name)) GRAFT_TRY(apply_drop_index(index->id));
  for (IndexDefinition& index : reverted.removed.indexes) {
    // As with CREATE INDEX, only a small index is built at once. A large index stays unbuilt in the past version.
    if (index.state == IndexState::kOnline && has_pages(index) &&
        index_builder.is_large(index.entity, index.labels_or_types)) {
      index.state = IndexState::kPopulating;
      if (index.unique) index.failure = kUnbuiltInPast;
    }
    if (index.kind == IndexKind::kFulltext) set_analysis(analysis_of(index), &index);
    GRAFT_TRY(apply_create_index(std::move(index)));
  }
  for (ConstraintDefinition& c : reverted.removed.constraints) {
    // The backing index may have been replaced by an equal index with another id.
    if (const IndexDefinition* index = writer.catalog().index(c.name); index != nullptr && c.backing_index != kNoToken)
      c.backing_index = index->id;
    GRAFT_TRY(apply_create_constraint(std::move(c)));
  }
  for (LabelSchema& schema : reverted.removed.schemas) GRAFT_TRY(apply_create_schema(std::move(schema)));
  return {};
}

Status GraphTransaction::rewind(const GraphView& present, TxId tx, absl::FunctionRef<Status(uint64_t)> check) {
  State& s = *state_;
  GRAFT_CHECK(s.read_set == nullptr && s.changes.empty());
  s.mode = WriteMode::kReplay;
  s.writer.note_writes_in(nullptr);
  GRAFT_TRY(s.rewind_schema({.added = unproven_rules(s.writer.catalog())}));
  HistoryCursor cursor(present.reader());
  GRAFT_CHECK(tx >= cursor.state().base_tx);
  TxId reached = cursor.state().last_tx;
  Event event;
  for (bool more = cursor.seek_last(); reached > tx; more = cursor.previous()) {
    CommitSummary summary;
    const std::optional<std::string_view> events = more ? open_fragment(cursor.fragment(), &summary) : std::nullopt;
    if (!events || cursor.fragment().tx != reached) return damaged_history();
    ByteReader in(*events);
    for (EncodedEvent encoded; read_event(&in, &encoded);) {
      if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
      GRAFT_TRY(s.rewind_event(event));
    }
    if (!in.ok()) return damaged_history();
    GRAFT_TRY(check(s.writer.fork().bytes_made()));
    if (cursor.fragment().first_seq != 0) continue;
    std::optional<SchemaChanges> changes = decode_schema_changes(summary.schema_changes);
    if (!changes) return damaged_history();
    GRAFT_TRY(s.rewind_schema(*std::move(changes)));
    --reached;
  }
  keep_trigger_backlogs(s.writer.fork(), present.reader(), present.database(), tx);  // for a copy of this moment
  rewind_history(s.writer.fork(), present.reader(), tx);
  return {};
}

}  // namespace graft::graph
