// Applies encoded change sets. Safe on any bytes.

#include <algorithm>

#include "base/check.h"
#include "graph/access/database_records.h"
#include "graph/value/nested_value.h"
#include "graph/write/maintenance/repack.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

struct GraphMutations::State::Replayer {
  State& s;

  static Error malformed_value() { return {ErrorCode::kCorruption, "change set: malformed property value"}; }

  // With check, the changes become part of another commit, which gets a header of its own.
  Status operator()(const change::Header& c) const {
    if (s.applying_staged) return Error{ErrorCode::kCorruption, "change set: a header within parts"};
    if (s.is_checked()) return {};
    s.history.set_replayed_header(c.header);
    s.mode = WriteMode::kReplayWithHistory;
    return {};
  }
  Status operator()(const change::AddToken& c) const {
    const CatalogData& catalog = s.writer.catalog();
    const auto known = c.kind == ChangeKind::kLabelToken  ? catalog.label(c.name)
                       : c.kind == ChangeKind::kTypeToken ? catalog.type(c.name)
                                                          : catalog.property_key(c.name);
    if (known == c.id) return {};  // another transaction assigned the same number to the same name
    if (s.add_token(c.kind, c.id, c.name)) return {};
    return Error{ErrorCode::kConflict, "token `" + std::string(c.name) + "` is taken"};
  }

  Status operator()(const change::CreateNode& c) const {
    const std::optional<PropertyList> properties = decode_changed_properties(c.properties);
    if (!properties) return malformed_value();
    return s.create_node(c.id, {c.labels.begin(), c.labels.end()}, *properties);
  }
  Status operator()(const change::CreateRelationship& c) const {
    const std::optional<PropertyList> properties = decode_changed_properties(c.properties);
    if (!properties) return malformed_value();
    return s.create_relationship(c.id, c.record.type, c.record.start, c.record.end, *properties);
  }
  Status operator()(const change::Delete& c) const {
    return c.entity.is_node() ? s.delete_node(c.entity.id()) : s.delete_relationship(c.entity.id());
  }
  Status operator()(const change::SetProperty& c) const {
    std::optional<Value> value = decode_changed_value(c.value);
    if (!value) return malformed_value();
    return s.set_property(c.entity.kind(), c.entity.id(), c.key, std::move(*value), true);
  }
  Status operator()(const change::SetLabel& c) const { return s.change_labels(c.id, {c.label}, c.add); }

  Status operator()(const change::CreateIndex& c) const {
    Status created = s.apply_create_index(c.index, c.index.state == IndexState::kPopulating);
    // A duplicate was committed after the statement ran. The statement's rerun reports the duplicate in its own terms.
    if (!created.ok() && created.error().code == ErrorCode::kConstraintViolation)
      return Error{ErrorCode::kConflict, created.error().message};
    return created;
  }
  Status operator()(const change::DropIndex& c) const { return s.apply_drop_index(c.id); }
  Status operator()(const change::BuildIndexSlice& c) const {
    GRAFT_TRY(s.build_slice(c.id, c.max_entities, nullptr));
    return {};
  }
  Status operator()(const change::RebuildIndex& c) const { return s.begin_rebuild(c.id, c.successor, c.version); }
  Status operator()(const change::CreateConstraint& c) const { return s.apply_create_constraint(c.constraint); }
  Status operator()(const change::DropConstraint& c) const { return s.apply_drop_constraint(std::string(c.name)); }
  Status operator()(const change::PutSchema& c) const {
    return c.is_new ? s.apply_create_schema(c.schema) : s.apply_alter_schema(c.schema);
  }
  Status operator()(const change::DropSchema& c) const {
    s.apply_drop_schema(c.entity, c.label_or_type);
    return {};
  }
  Status operator()(const change::RuleChecked& c) const { return s.finish_check(c.task); }

  Status operator()(const change::DropAll& c) const { return s.drop_graph(c.with_schema); }
  Status operator()(const change::SystemRecord& c) const {
    s.set_system_record(c.key, c.value);
    return {};
  }
  Status operator()(const change::TrimHistory& c) const {
    s.ask_history(c.request);
    return {};
  }
  Status operator()(const HistoryHold& c) const {
    s.ask_history(c);
    return {};
  }
  Status operator()(const change::EraseHistory& c) const {
    if (s.is_checked()) s.terms.write_history();
    s.remember({.kind = UndoRecord::Kind::kEraseHistory, .id = c.last});
    s.record(ChangeKind::kEraseHistory, [&](ByteWriter& w) { w.varint(c.last); });
    return {};
  }

  Status operator()(const change::RepackSlice& c) const {
    apply_repack_slice(s.writer, c);
    s.record(ChangeKind::kRepackSlice, [&](ByteWriter& w) { encode_repack_slice(c, w); });
    return {};
  }

  Status operator()(const change::AddReceipt& c) const {
    return s.add_receipt({c.id, c.time_ms, std::string(c.content)});
  }
  Status operator()(const change::DropReceipt& c) const {
    s.drop_receipt(c.id);
    return {};
  }
  Status operator()(const change::PutStoredStatement& c) const { return s.put_stored_statement(c.statement); }
  Status operator()(const change::DropStoredStatement& c) const {
    s.change_stored_statement(c.statement, true);
    return {};
  }
  Status operator()(const change::CopyGraph& c) const { return s.copy_graph(c); }
  Status operator()(const change::ExchangeGraph& c) const { return s.exchange_graph(c); }
  Status operator()(const change::KeepGraph& c) const { return s.keep_graph(c); }
  Status operator()(const change::InShadow&) const {
    if (s.is_checked()) return Error{ErrorCode::kCorruption, "change set: a shadow's changes cannot be checked"};
    s.mode = WriteMode::kReplay;
    return {};
  }
  Status operator()(const RecordPart& c) const {
    if (s.mode != WriteMode::kReplay) return Error{ErrorCode::kCorruption, "change set: a record outside a shadow"};
    return append_record_part(s.writer.fork(), c);
  }
  Status operator()(const change::StagePart& c) const {
    s.stage_part(c);
    return {};
  }
  Status operator()(const change::ApplyStaged& c) const { return s.apply_staged(c.staged); }
  Status operator()(const change::DropStaged& c) const {
    s.drop_staged(c.from, c.to);
    return {};
  }
};

Status GraphMutations::State::replay_changes(ChangeReader* reader, std::span<const Addition> added) {
  size_t offset = 0;
  // Neighbouring changes of one node's labels are applied together, so that no combination between them is stored.
  change::SetLabel last{};
  std::vector<LabelId> labels;
  const auto apply_labels = [&] { return change_labels(last.id, std::exchange(labels, {}), last.add); };
  for (Change change; reader->next(&change); offset += reader->encoded().size()) {
    const auto* const label = std::get_if<change::SetLabel>(&change);
    if (!labels.empty() && (label == nullptr || label->id != last.id || label->add != last.add))
      GRAFT_TRY(apply_labels());
    if (label != nullptr) {
      last = *label;
      labels.push_back(label->label);
      continue;
    }
    size_t own = 0;
    while (own < added.size() && added[own].offset == offset) ++own;
    GRAFT_TRY(own == 0 ? std::visit(Replayer{*this}, change) : replay_increment(change, added.first(own)));
    added = added.subspan(own);
  }
  GRAFT_CHECK(added.empty() || added.front().offset >= offset);  // none was passed over
  return apply_labels();
}

Status GraphTransaction::replay(std::string_view change_set, bool check, std::span<const Addition> additions) {
  GRAFT_CHECK(check || additions.empty());
  State& s = *state_;
  if (change_set.empty()) return {};
  GRAFT_CHECK(check || s.undo.end() == 0);
  State::Mark mark = s.here();
  if (!check) s.mode = has_history(s.writer.reader()) ? WriteMode::kReplayWithHistory : WriteMode::kReplay;
  s.writer.note_writes_in(check ? &s.terms : nullptr);
  ChangeReader reader(change_set);
  Status status = s.replay_changes(&reader, additions);
  if (status.ok()) status = reader.status();
  if (status.ok() && check) status = s.check_pending(RuleChecker::Scope::kAllButCycles);
  if (!status.ok() && check) s.back_to(mark);
  if (status.ok() && s.mode == WriteMode::kReplayWithHistory) {
    s.history.capture_replayed();
    s.forget_undo_log();
  }
  s.mode = WriteMode::kChecked;
  s.history.set_replayed_header(std::nullopt);
  s.writer.note_writes_in(&s.terms);
  if (status.ok()) return status;
  Error error = status.error();
  const bool is_refusal = error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kUnsupported;
  if (error.code == ErrorCode::kCorruption || (check && is_refusal)) return error;
  if (check) return Error{ErrorCode::kConflict, "another transaction has changed the same data: " + error.message};
  return Error{ErrorCode::kCorruption, "change set does not fit the version: " + error.message};
}

}  // namespace graft::graph
