#include "graph/write/undo.h"

#include <algorithm>
#include <tuple>

#include <absl/algorithm/container.h>
#include <fmt/format.h>

#include "base/checksum.h"
#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/event_values.h"
#include "graph/read/pair_unique.h"

namespace graft::graph {
namespace {

Status set_entity_property(GraphMutations& transaction, EntityRef entity, PropertyKeyId key, const Value& value) {
  return transaction.restore_property(entity.kind(), entity.id(), key, value);
}

// The first of two passes over updates. Unique values may have moved between entities, so all are removed before
// restore_update() sets any.
Status withdraw_update(GraphMutations& transaction, const Event& event) {
  GRAFT_TRY(transaction.change_labels(event.entity.id(), event.labels_added, false));
  const Definitions<IndexDefinition>& indexes = transaction.view().planning_catalog().indexes();
  for (const auto& [key, old] : event.before) {
    const auto constrains = [key = key](const IndexDefinition& index) {
      return (index.unique || is_pair_unique(index)) && absl::c_linear_search(index.keys, key);
    };
    if (old.is_null() || !event.labels_removed.empty() || absl::c_any_of(indexes, constrains))
      GRAFT_TRY(set_entity_property(transaction, event.entity, key, Value()));
  }
  return {};
}

Status restore_update(GraphMutations& transaction, const Event& event) {
  GRAFT_TRY(transaction.change_labels(event.entity.id(), event.labels_removed, true));
  for (const auto& [key, old] : event.before)
    if (!old.is_null()) GRAFT_TRY(set_entity_property(transaction, event.entity, key, old));
  return {};
}

uint64_t hash_of_property(const Value& value) {
  std::string bytes;
  encode_value(value, &bytes);
  return checksum64(bytes);
}

// Returns the commit that has written the present value on purpose, if there is one.
std::optional<TxId> rewriter_of(const UndoScope::LastUpdates& updates, EntityRef entity, uint32_t token) {
  const auto last = updates.find(std::pair(entity, token));
  if (last == updates.end() || last->second.is_undo) return std::nullopt;
  return last->second.tx;
}

}  // namespace

Status ReversedChanges::add_undo(const storage::PageReader& history, TxId undo) {
  Event event;
  return for_each_recorded_event(history, undo - 1, undo, [&](const EncodedEvent& encoded, TxId) -> Status {
    if (operation_of(encoded.type) != Operation::kUpdate) {
      whole_.insert(encoded.entity());
      return {};
    }
    if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
    for (const auto& [key, old] : event.before) properties_.emplace(event.entity, key);
    for (const std::vector<LabelId>* labels : {&event.labels_removed, &event.labels_added})
      for (const LabelId label : *labels) labels_.emplace(event.entity, label);
    return {};
  });
}

void ReversedChanges::remove_from(Event* event) const {
  if (event->operation != Operation::kUpdate) return;
  std::erase_if(event->before, [&](const auto& old) { return properties_.contains({event->entity, old.first}); });
  for (std::vector<LabelId>* labels : {&event->labels_removed, &event->labels_added})
    std::erase_if(*labels, [&](LabelId label) { return labels_.contains({event->entity, label}); });
}

bool ReversedChanges::leaves_nothing_of(const Event& rest) const {
  if (rest.operation != Operation::kUpdate) return has_whole(rest.entity);
  return rest.before.empty() && rest.labels_removed.empty() && rest.labels_added.empty();
}

Result<UndoPlan> UndoPlan::make(const GraphView& view, TxId tx, std::shared_ptr<const UndoScope> scope,
                                const ReversedChanges& reversed) {
  UndoPlan plan(view, tx, std::move(scope), reversed);
  GRAFT_TRY(for_each_recorded_event(plan.scope_->history->start(), tx - 1, tx, [&](const EncodedEvent& event, TxId) {
    ++plan.event_counts_[static_cast<size_t>(event.type)];
    return reversed.has_whole(event.entity()) ? Status() : plan.own_.add_event(event);
  }));
  return plan;
}

Result<bool> UndoPlan::next(EventCursor* cursor, Event* event) const {
  WorkMeter::steps(1);
  EncodedEvent encoded;
  const bool more = cursor->next(&encoded) && cursor->tx() == tx_;
  GRAFT_TRY(cursor->status());
  if (more && !decode_event(encoded, Enrichment::kOff, event)) return damaged_history();
  if (more) reversed_->remove_from(event);
  return more;
}

bool UndoPlan::has_work(const Event& event) const {
  return !reversed_->leaves_nothing_of(event) && (event.operation != Operation::kCreate || exists(event.entity));
}

// Reads the graph even if the history shows no later change, so that the read set catches concurrent commits.
std::optional<UndoConflict> UndoPlan::conflict(const Event& event) const {
  if (!has_work(event)) return std::nullopt;
  if (event.operation == Operation::kCreate) return conflict_of_creation(event);
  return event.operation == Operation::kUpdate ? conflict_of_update(event) : conflict_of_deletion(event);
}

std::optional<UndoConflict> UndoPlan::conflict_of_creation(const Event& event) const {
  const LaterChanges& changes = later(event.entity);
  for (const auto& [key, value] : state().properties(*view_, event.entity))
    if (auto found = property_conflict(event.entity, key)) return found;
  // What later commits have added and removed again is not lost with the entity.
  for (const auto& [key, overwritten] : changes.properties) {
    if (overwritten.value.is_null()) continue;
    if (auto found = property_conflict(event.entity, key)) return found;
  }
  if (!event.entity.is_node()) return std::nullopt;
  const NodeId node = event.entity.id();
  for (const LabelId label : state().labels(*view_, node))
    if (auto found = label_conflict(node, label)) return found;
  for (const auto& [label, overwritten] : changes.labels) {
    if (!overwritten.value) continue;
    if (auto found = label_conflict(node, label)) return found;
  }
  const std::optional<RelationshipId> attached = state().find_attached(*view_, node, [&](RelationshipId id) {
    return own_.changed.contains(EntityRef::relationship(id)) && !kept_relationships_.contains(id);
  });
  if (!attached) return std::nullopt;
  if (const auto kept = kept_relationships_.find(*attached); kept != kept_relationships_.end()) return kept->second;
  return in_the_way(creator_of(*attached),
                    fmt::format("attached {} to {}, which the undo would delete",
                                name_of(EntityRef::relationship(*attached)), name_of(event.entity)));
}

std::optional<UndoConflict> UndoPlan::conflict_of_update(const Event& event) const {
  if (!exists(event.entity)) return in_the_way(later(event.entity).existence, "deleted " + name_of(event.entity));
  for (const auto& [key, old] : event.before)
    if (auto found = property_conflict(event.entity, key)) return found;
  for (const std::vector<LabelId>* labels : {&event.labels_removed, &event.labels_added}) {
    for (const LabelId label : *labels)
      if (auto found = label_conflict(event.entity.id(), label)) return found;
  }
  return std::nullopt;
}

std::optional<UndoConflict> UndoPlan::conflict_of_deletion(const Event& event) const {
  if (exists(event.entity))
    return in_the_way(later(event.entity).existence, fmt::format("restored {} already", name_of(event.entity)));
  if (event.entity.is_node()) return std::nullopt;
  for (const NodeId id : {event.relationship.start, event.relationship.end}) {
    const auto end = EntityRef::node(id);
    if (own_.deleted_nodes.contains(id) || exists(end)) continue;
    return in_the_way(later(end).existence,
                      fmt::format("deleted {}, an end of {}", name_of(end), name_of(event.entity)));
  }
  return std::nullopt;
}

std::optional<UndoConflict> UndoPlan::property_conflict(EntityRef entity, PropertyKeyId key) const {
  const Value now = state().property(*view_, entity, key);
  const LaterChanges& changes = later(entity);
  const auto found = changes.properties.find(key);
  const bool listed = found != changes.properties.end();
  const bool is_same = listed ? identical(now, found->second.value) : !changes.complete || now.is_null();
  std::optional<TxId> writer = rewriter_of(scope_->property_updates, entity, key);
  if (!is_same) writer = listed ? writer_of(entity, key) : changes.existence;
  if (!writer) return std::nullopt;
  return in_the_way(*writer, fmt::format("changed the property `{}` of {}",
                                         view_->catalog_data().property_key_name(key), name_of(entity)));
}

std::optional<UndoConflict> UndoPlan::label_conflict(NodeId node, LabelId label) const {
  const bool now = state().has_label(*view_, node, label);
  const LaterChanges& changes = later(EntityRef::node(node));
  const auto found = changes.labels.find(label);
  const bool listed = found != changes.labels.end();
  const bool is_same = listed ? now == found->second.value : !changes.complete || !now;
  std::optional<TxId> writer = rewriter_of(scope_->label_updates, EntityRef::node(node), label);
  if (!is_same) writer = listed ? found->second.first : changes.existence;
  if (!writer) return std::nullopt;
  return in_the_way(*writer, fmt::format("changed the label `{}` of {}", view_->catalog_data().label_name(label),
                                         name_of(EntityRef::node(node))));
}

std::optional<Event> UndoPlan::remainder_of(const Event& event) const {
  if (event.operation != Operation::kUpdate || !exists(event.entity)) return std::nullopt;
  Event rest = event;
  std::erase_if(rest.before, [&](const auto& old) { return property_conflict(event.entity, old.first).has_value(); });
  for (std::vector<LabelId>* labels : {&rest.labels_removed, &rest.labels_added})
    std::erase_if(*labels, [&](LabelId label) { return label_conflict(event.entity.id(), label).has_value(); });
  if (reversed_->leaves_nothing_of(rest)) return std::nullopt;
  return rest;
}

UndoConflict UndoPlan::in_the_way(TxId tx, const std::string& what) const {
  if (tx == 0) return {0, fmt::format("Commit {} cannot be undone: this transaction has {}.", tx_, what)};
  return {tx, fmt::format("Commit {} cannot be undone: commit {} has {}. Undo that one first, or read the old data AT "
                          "{}.",
                          tx_, tx, what, tx_ - 1)};
}

TxId UndoPlan::writer_of(EntityRef entity, PropertyKeyId key) const {
  const auto& changed = later(entity).properties.at(key);
  if (changed.first == changed.last) return changed.first;
  const TxId known_tx = std::max(scope_->property_changes_tx, scope_->oldest_tx);
  Event event;
  // A damaged history only makes the conflict name another commit.
  std::ignore = scope_->history->for_each_event(known_tx, [&](const EncodedEvent& encoded, TxId tx) {
    if (!scope_->watched.changed.contains(encoded.entity()) || !decode_event(encoded, Enrichment::kOff, &event))
      return Status();
    for (const auto& [changed_key, old] : event.before)
      scope_->property_changes[{event.entity, changed_key}].push_back({tx, hash_of_property(old)});
    return Status();
  });
  scope_->property_changes_tx = scope_->history->last_tx();

  // The next change of a property holds the value that a commit has written.
  using Change = UndoScope::PropertyChange;
  const std::vector<Change>& changes = scope_->property_changes[{entity, key}];
  const auto first = std::ranges::upper_bound(changes, tx_, {}, &Change::tx);
  if (first == changes.end()) return changed.first;
  const uint64_t present = hash_of_property(state().property(*view_, entity, key));
  const auto next = std::ranges::find(first + 1, changes.end(), present, &Change::old_value_hash);
  WorkMeter::steps(static_cast<size_t>(next - first) / 16);
  return std::prev(next)->tx;
}

TxId UndoPlan::creator_of(RelationshipId id) const {
  const IdSet& nodes = scope_->watched.created_nodes;
  const TxId known_tx = std::max(scope_->creators_tx, scope_->oldest_tx);
  // A damaged history only leaves the conflict without its commit.
  std::ignore = scope_->history->for_each_event(known_tx, [&](const EncodedEvent& event, TxId tx) {
    if (event.type != EventType::kRelationshipCreated) return Status();
    const RelationshipRecord r = view_->relationship(event.id);
    const bool may_return = r.type == kNoToken;  // it is deleted, but a later step of the undo may restore it
    if (may_return || nodes.contains(r.start) || nodes.contains(r.end)) scope_->creators.try_emplace(event.id, tx);
    return Status();
  });
  scope_->creators_tx = scope_->history->last_tx();
  const auto found = scope_->creators.find(id);
  return found == scope_->creators.end() ? 0 : found->second;
}

std::string UndoPlan::name_of(EntityRef entity) const {
  return (entity.is_node() ? "node " : "relationship ") + element_id_of(*view_, entity);
}

// The commit's events of the types in [from, to].
Status UndoPlan::for_each(absl::FunctionRef<Status(const Event&)> visit, EventType from, EventType to) const {
  uint64_t begin = 0, end = 0;
  for (size_t type = 0; type <= static_cast<size_t>(to); ++type) {
    if (type < static_cast<size_t>(from)) begin += event_counts_[type];
    end += event_counts_[type];
  }
  if (begin == end) return {};
  EventCursor cursor(scope_->history->start(), tx_, begin);
  Event event;
  for (; begin < end; ++begin) {
    GRAFT_TRY_ASSIGN(const bool more, next(&cursor, &event));
    GRAFT_TRY(more ? visit(event) : Status(damaged_history()));
  }
  return {};
}

Result<UndoVerdict> UndoPlan::judge(bool may_split) {
  using enum EventType;
  UndoVerdict verdict;
  const auto keep_if_changed = [&](const Event& event) {
    if (auto found = conflict(event)) kept_relationships_.emplace(event.entity.id(), *std::move(found));
    return Status();
  };
  if (may_split) GRAFT_TRY(for_each(keep_if_changed, kRelationshipCreated, kRelationshipCreated));
  EventCursor cursor = events();
  for (Event event; may_split || !verdict.conflict;) {
    GRAFT_TRY_ASSIGN(const bool more, next(&cursor, &event));
    if (!more) break;
    bool is_reversed = has_work(event);
    if (!is_reversed && !reversed_->leaves_nothing_of(event)) verdict.passes_over_creation = true;
    if (std::optional<UndoConflict> found = conflict(event)) {
      if (!verdict.conflict) verdict.conflict = std::move(found);
      is_reversed = may_split && verdict.remainders.emplace(event.entity, remainder_of(event)).first->second;
    }
    if (is_reversed) ++verdict.counts[static_cast<size_t>(event_type(event.entity.kind(), event.operation))];
  }
  return verdict;
}

Status UndoPlan::apply(const UndoVerdict& verdict, GraphMutations& transaction, uint64_t max_change_bytes) const {
  using enum EventType;
  GRAFT_CHECK(verdict.conflict.has_value() != verdict.remainders.empty());
  const auto each = [&](EventType from, EventType to, Status (*step)(GraphMutations&, const Event&)) {
    const auto limited = [&](const Event& event) -> Status {
      if (const auto rest = verdict.remainders.find(event.entity); rest != verdict.remainders.end()) {
        if (const std::optional<Event>& part = rest->second) GRAFT_TRY(step(transaction, *part));
      } else if (has_work(event)) {
        GRAFT_TRY(step(transaction, event));
      }
      if (max_change_bytes == 0 || transaction.is_huge() || transaction.change_bytes() <= max_change_bytes) return {};
      return Error{
          ErrorCode::kTransactionTooLarge,
          fmt::format("Undoing commit {} takes more than the {} bytes that a transaction may change, since it "
                      "writes the old values again. CREATE DATABASE ... AS COPY OF ... AT {} brings them back, "
                      "with a query_memory_mb that holds all that has changed since; or restore a backup.",
                      tx_, max_change_bytes, tx_ - 1)};
    };
    return for_each(limited, from, to);
  };
  GRAFT_TRY(each(kNodeCreated, kRelationshipCreated, [](GraphMutations& t, const Event& e) {
    return e.entity.is_node() ? t.delete_node(e.entity.id()) : t.delete_relationship(e.entity.id());
  }));
  GRAFT_TRY(each(kNodeUpdated, kRelationshipUpdated, withdraw_update));
  GRAFT_TRY(each(kNodeUpdated, kRelationshipUpdated, restore_update));
  GRAFT_TRY(each(kNodeDeleted, kNodeDeleted, [](GraphMutations& t, const Event& e) {
    return t.restore_node(e.entity.id(), e.labels_removed, e.before);
  }));
  GRAFT_TRY(each(kRelationshipDeleted, kRelationshipDeleted, [](GraphMutations& t, const Event& e) {
    return t.restore_relationship(e.entity.id(), e.relationship, e.before);
  }));
  return {};
}

}  // namespace graft::graph
