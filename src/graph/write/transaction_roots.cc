// Changes of whole graphs: copies, exchanges, and keeping one that is about to be dropped (ADR 0028).

#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/kept_changes.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

void GraphMutations::State::make_copy(const change::CopyGraph& copy) {
  writer.copy_graph(copy.from, copy.to, copy.whole);
  remember({.kind = UndoRecord::Kind::kCopiedGraph, .id = copy.to});
}

Status GraphMutations::State::copy_graph(const change::CopyGraph& copy) {
  record_rewritten_maps();
  const bool is_new = copy.to != 0 && copy.to != copy.from && copy.to != writer.fork().root() &&
                      writer.fork().reader_of(copy.to).tables().empty();
  if (!is_new) return Error{ErrorCode::kConflict, "the number of the copy is taken"};
  make_copy(copy);
  record(ChangeKind::kCopyGraph, [&](ByteWriter& w) {
    w.varint(copy.from);
    w.varint(copy.to);
    w.varint(copy.whole ? 1 : 0);
  });
  return {};
}

bool GraphMutations::State::has_changed_graph() const {
  UndoRecord r;
  for (UndoLog::Position at = 0; undo.next(&at, &r);)
    if (r.kind != UndoRecord::Kind::kSystemRecord && r.kind != UndoRecord::Kind::kCopiedGraph) return true;
  return false;
}

Status GraphMutations::State::exchange_graph(const change::ExchangeGraph& exchange) {
  if (exchange.other == 0 || exchange.other == writer.fork().root() || (is_checked() && has_changed_graph()))
    return Error{ErrorCode::kConflict, "the graph cannot be exchanged here"};
  auto exchanged = std::make_shared<ExchangedGraph>();
  exchanged->change = exchange;
  exchanged->before = writer.exchange_graph(exchange.other, exchanges_history(exchange.how));
  if (ends_history_window(exchange.how)) exchanged->window = end_window(writer.fork());
  remember(UndoRecord::Kind::kExchangedGraph, std::move(exchanged));
  if (is_checked()) terms.write_everything();
  if (is_checked() && !exchanges_history(exchange.how)) {
    ++counters.graphs_replaced;
    ids.advance_past(GraphView(writer.graph(), nullptr));  // the snapshot may be from before a replacement
  }
  record(ChangeKind::kExchangeGraph, [&](ByteWriter& w) {
    w.varint(exchange.other);
    w.varint(static_cast<uint64_t>(exchange.how));
  });
  return {};
}

// Every member derives the system records from the KeepGraph change. The lane therefore assigns a fresh root number on
// replay, and drops in different databases do not conflict.
Status GraphMutations::State::keep_graph(const change::KeepGraph& keep) {
  record_rewritten_maps();
  const GraphView records(writer.graph(), nullptr);
  if (const std::optional<DatabaseRecord> database = database_of(records); database && holds_anything(records)) {
    KeptChanges kept(records,
                     [this](std::string_view key, std::string_view value) { write_system_record(key, value); });
    GRAFT_TRY_ASSIGN(const DatabaseNo number, kept.new_number());
    make_copy({database->number, number, false});
    kept.inherit_origin(database->number, number);
    kept.put_dropped(number, *database, {std::string(keep.user), keep.time_ms}, keep.expires_ms);
  }
  record(ChangeKind::kKeepGraph, [&](ByteWriter& w) {
    w.bytes(keep.user);
    w.varint(keep.time_ms);
    w.varint(keep.expires_ms);
  });
  return {};
}

Status GraphMutations::State::keep_before_drop(const Dropping* dropping) {
  if (dropping == nullptr) return {};
  const std::optional<DatabaseRecord> database = database_of(view);
  const std::optional<uint64_t> expires_ms = database ? purge_time_ms(*database, dropping->time_ms) : std::nullopt;
  // In the middle of a statement the graph may violate its constraints, and then cannot be kept as a database.
  if (!expires_ms || !check_pending().ok()) return {};
  return keep_graph({dropping->user, dropping->time_ms, *expires_ms});
}

Status GraphMutations::copy_graph(DatabaseNo from, DatabaseNo to, bool whole) {
  return state_->copy_graph({from, to, whole});
}

Status GraphMutations::exchange_graph(DatabaseNo other, GraphExchange how) {
  if (state_->privileges.applies()) GRAFT_TRY(state_->privileges.may_delete_all(true));
  GRAFT_TRY(state_->check_may_replace_definitions());
  GRAFT_TRY(state_->exchange_graph({other, how}));
  return state_->check_may_replace_definitions();  // the other graph may bring back a definition that was removed
}

bool GraphMutations::has_changed_graph() const { return state_->has_changed_graph(); }

void GraphMutations::read_whole_graph() {
  if (state_->reads() != nullptr) state_->reads()->read_whole_graph();
}

}  // namespace graft::graph
