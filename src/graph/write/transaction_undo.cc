// Logical undo: the inverse of each effect, newest first.

#include "graph/write/transaction_state.h"

namespace graft::graph {

void GraphMutations::State::back_to(const Mark& mark) {
  writer.note_writes_in(nullptr);
  undo.pop_to(mark.undo, [&](const UndoRecord& record) { undo_one(record); });
  history.invalidate_draft();
  while (!undone_ranges.empty() && undone_ranges.back().second > mark.undo) undone_ranges.pop_back();
  undos.resize(undone_ranges.size());
  writer.note_writes_in(&terms);  // terms of undone changes stay: at worst others retry needlessly
  truncate_changes(mark.changes);
  while (!additions.empty() && additions.back().offset >= mark.changes) additions.pop_back();
  if (pending.end() > mark.pending) pending.truncate(mark.pending);
  checked_notes = std::min(checked_notes, mark.checked_notes);
  counters = mark.counters;
}

size_t GraphMutations::change_position() const { return state_->undo.end(); }

bool GraphMutations::changes_since(size_t position, std::vector<EntityChange>* out) const {
  using Kind = UndoRecord::Kind;
  using enum EntityChange::Kind;
  if (position > state_->undo.end()) return false;
  const auto add_created = [&](EntityKind entity, uint64_t id) {
    out->push_back({kCreated, entity, id});
    for (const PropertyKeyId key : state_->writer.property_keys(entity, id))
      out->push_back({kProperty, entity, id, key});
  };
  for (UndoRecord r; state_->undo.next(&position, &r);) {
    switch (r.kind) {
      case Kind::kCreatedNode: add_created(EntityKind::kNode, r.id); break;
      case Kind::kDeletedNode: out->push_back({kDeleted, EntityKind::kNode, r.id}); break;
      case Kind::kCreatedRelationship: add_created(EntityKind::kRelationship, r.id); break;
      case Kind::kDeletedRelationship: out->push_back({kDeleted, EntityKind::kRelationship, r.id}); break;
      case Kind::kProperty: out->push_back({kProperty, r.entity, r.id, r.token}); break;
      case Kind::kLabels: out->push_back({kLabels, EntityKind::kNode, r.id}); break;
      case Kind::kDropAll:
      case Kind::kExchangedGraph: return false;
      default: break;
    }
  }
  return true;
}

void GraphMutations::State::undo_one(const UndoRecord& r) {
  using Kind = UndoRecord::Kind;
  if (r.kind == Kind::kCreatedNode || r.kind == Kind::kCreatedRelationship) {
    const EntityKind entity = r.kind == Kind::kCreatedNode ? EntityKind::kNode : EntityKind::kRelationship;
    for (const PropertyKeyId key : writer.property_keys(entity, r.id))
      writer.set_property(entity, r.id, key, writer.property(entity, r.id, key), Value());
  }
  switch (r.kind) {
    case Kind::kLabelToken: writer.edit_catalog().edit_labels().remove(r.token); break;
    case Kind::kTypeToken: writer.edit_catalog().edit_types().remove(r.token); break;
    case Kind::kKeyToken: writer.edit_catalog().edit_keys().remove(r.token); break;
    case Kind::kCreatedNode: writer.erase_node(r.id); break;
    case Kind::kDeletedNode: writer.insert_node(r.id, r.token); break;
    case Kind::kCreatedRelationship: writer.erase_relationship(r.id, r.token, r.start, r.end); break;
    case Kind::kDeletedRelationship: writer.insert_relationship(r.id, r.token, r.start, r.end); break;
    case Kind::kProperty:
      writer.set_property(r.entity, r.id, r.token, writer.property(r.entity, r.id, r.token), r.old_value());
      break;
    case Kind::kLabels: writer.set_labels(r.id, r.token); break;
    case Kind::kCatalogEdit: catalog_editor.undo(r); break;
    case Kind::kCreatedIndex: writer.forget_index(r.token); break;
    case Kind::kDroppedIndex: writer.remember_index(r.token); break;
    case Kind::kIndexEntry: index_builder.undo_entry(r); break;
    case Kind::kSortedBuild: index_builder.undo_sorted_step(r); break;
    case Kind::kIndexProgress: writer.set_index_progress(r.token, r.id); break;
    case Kind::kDropAll: {
      const auto dropped = undo.object_of<DroppedGraph>(r);
      writer.undo_drop_all(dropped->graph);
      reopen_window(writer.fork(), dropped->window);
      break;
    }
    case Kind::kCopiedGraph: writer.erase_copy(static_cast<DatabaseNo>(r.id)); break;
    case Kind::kExchangedGraph: {
      const auto exchanged = undo.object_of<ExchangedGraph>(r);
      reopen_window(writer.fork(), exchanged->window);
      writer.exchange_graph(exchanged->change.other, exchanges_history(exchanged->change.how));
      break;
    }
    case Kind::kSystemRecord: {
      const auto record = undo.object_of<OldSystemRecord>(r);
      writer.set_system_record(record->key, record->value);
      break;
    }
    case Kind::kAddedReceipt: erase_receipt(writer.fork(), writer.meta(), *undo.object_of<Receipt>(r)); break;
    case Kind::kDroppedReceipt: insert_receipt(writer.fork(), writer.meta(), *undo.object_of<Receipt>(r)); break;
    case Kind::kStagedPart: writer.fork().erase(kStagedTable, r.id); break;
    case Kind::kForgottenParts: forgotten_staged.pop_back(); break;
    case Kind::kCatalog:
    case Kind::kTrimHistory:
    case Kind::kHoldHistory:
    case Kind::kEraseHistory: break;
  }
}

}  // namespace graft::graph
