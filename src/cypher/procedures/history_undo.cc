// db.undo, db.undo.statement and their previews.

#include <algorithm>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "cypher/access/database_editor.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_time.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/event_values.h"
#include "graph/history/history_writer.h"
#include "graph/value/cypher_text.h"
#include "graph/write/statement_undo.h"

namespace graft::cypher {
namespace {

using graph::Operation;
using graph::StatementUndo;
using graph::Value;

graph::TxId commit_to_undo(const ProcedureCall& call) {
  return static_cast<graph::TxId>(call.arguments[0].as_integer());
}

graph::UndoPlan undo_plan(const ProcedureCall& call, const graph::GraphView& view) {
  return unwrap(graph::UndoPlan::make(view, commit_to_undo(call), history_time_us(call)));
}

Row undone_counts(const graph::EventCounts& undone) {
  using enum graph::EventType;
  return counts_row(undone, {kNodeDeleted, kNodeUpdated, kNodeCreated, kRelationshipDeleted, kRelationshipUpdated,
                             kRelationshipCreated});
}

// Reverses commit `tx` in the statement's current transaction, unless `make_plan` returns no plan.
graph::EventCounts apply_undo(QueryContext& query, graph::TxId tx,
                              absl::FunctionRef<std::optional<graph::UndoPlan>()> make_plan) {
  graph::GraphMutations& transaction = query.writer();
  try {
    const std::optional<graph::UndoPlan> plan = make_plan();
    if (!plan) return {};
    const size_t position = transaction.change_position();
    const graph::EventCounts undone = unwrap(plan->apply(transaction, query.options().change_bytes));
    transaction.mark_as_undo(position);
    return undone;
  } catch (const QueryError& error) {
    if (error.code != ErrorCode::kQueryMemory || transaction.is_huge()) throw;
    // The usual remedy for a lack of memory is batches, but one undo cannot be split.
    throw_error(error.code,
                fmt::format("Undoing commit {} needs more memory than the {} MiB of a query (query_memory_mb, or the "
                            "database's queryMemory). Undo one commit in each transaction; if that is too much, raise "
                            "the limit or restore a backup.",
                            tx, query.options().memory_budget_bytes >> 20));
  }
}

// A refused undo commits nothing, so it cannot protect the history against the write that removes its cause.
std::string advice_to_keep_history(const ProcedureCall& call) {
  const graph::GraphView view = call.query.view().unrecorded();
  const std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  if (!database || !history_needs_trimming(view.reader(), history_options(database->options), history_time_us(call)))
    return {};
  return fmt::format(
      " The next write that is no undo will drop the old history. Before any such write, run ALTER "
      "DATABASE {} SET OPTION history {{time: '30d'}}.",
      graph::cypher_name(database->name));
}

std::unique_ptr<ProcedureRows> undo_commit(const ProcedureCall& call) {
  const auto tx = static_cast<graph::TxId>(call.arguments[0].as_integer());
  try {
    return make_rows({undone_counts(apply_undo(call.query, tx, [&] { return undo_plan(call, whole_graph(call)); }))});
  } catch (QueryError& error) {
    if (error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kProcedureCallFailed)
      error.message += advice_to_keep_history(call);
    throw;
  }
}

void require_ended(const ProcedureCall& call, const StatementUndo& undo) {
  ServerInformation* const server = call.query.options().server;
  const std::string running = server == nullptr ? "" : server->transaction_with_batches(undo.token());
  if (running.empty()) return;
  throw_error(ErrorCode::kProcedureCallFailed,
              fmt::format("Statement {} is still running, so nothing was undone. Wait for its end, or run TERMINATE "
                          "TRANSACTION '{}' on the leader. Then call db.undo.statement({}) again.",
                          undo.statement_id(), running, undo.statement_id()));
}

class StatementUndoRun {
 public:
  StatementUndoRun(const ProcedureCall& call, StatementUndo& undo) : call_(call), undo_(undo) {}

  Row run() {
    try {
      // The first batch may fail too, and the commit that removes the cause must not end the window.
      if (undo_.pending_batches() != 0) unwrap(call_.batches->run([&] { call_.query.writer().protect_history(); }));
      while (const graph::TxId tx = undo_.next_batch()) undo_batch(tx);
    } catch (const QueryError& error) {
      fail(error.error(), fmt::format(" To continue, call db.undo.statement({}) again.", undo_.statement_id()));
    }
    if (std::optional<std::string> lost = undo_.lost_batches())
      fail({ErrorCode::kProcedureCallFailed, std::move(*lost)}, "");
    Row row = undone_counts(counts_);
    row.insert(row.begin(), {history_number(undo_.batches()), history_number(committed_)});
    return row;
  }

 private:
  void undo_batch(graph::TxId tx) {
    call_.query.check();
    graph::EventCounts undone{};
    const auto work = [&] {
      // Each batch has the user's privileges of its time, so whole_graph() checks them again.
      undone = apply_undo(call_.query, tx, [&] { return unwrap(undo_.plan(whole_graph(call_))); });
    };
    unwrap(call_.batches->run(work, tx));
    ++passed_;
    if (undone != graph::EventCounts{}) ++committed_;
    std::ranges::transform(counts_, undone, counts_.begin(), std::plus());
  }

  [[noreturn]] void fail(Error error, std::string_view advice) const {
    const bool has_full_stop = error.message.ends_with('.') || error.message.ends_with(')');
    error.message += fmt::format("{} Batches undone so far: {} of {}.{}", has_full_stop ? "" : ".",
                                 undo_.batches() - undo_.pending_batches() + passed_, undo_.batches(), advice);
    if (committed_ != 0) error.effect = ErrorEffect::kPartial;
    throw_error(error);
  }

  const ProcedureCall& call_;
  StatementUndo& undo_;
  graph::EventCounts counts_{};
  uint64_t passed_ = 0;     // the batches that this call has dealt with
  uint64_t committed_ = 0;  // those of them that had something left to undo
};

std::unique_ptr<ProcedureRows> undo_statement(const ProcedureCall& call) {
  const graph::GraphView& start = whole_graph(call);
  if (!call.batches->commits()) {
    throw_error({ErrorCode::kTransactionStartFailed,
                 "db.undo.statement commits batch by batch, so it needs an implicit transaction of its own, such as "
                 "that of session.run(). Call it outside of subqueries, and before the statement's other writes.",
                 ErrorDetail::kNeedsAutocommit});
  }
  const auto undo =
      unwrap(StatementUndo::make(start, commit_to_undo(call), history_time_us(call), StatementUndo::Purpose::kUndo,
                                 call.query.options().memory_budget_bytes));
  require_ended(call, *undo);
  return make_rows({StatementUndoRun(call, *undo).run()});
}

// Reads the commits twice: first for the conflicting changes, then for all other changes.
class UndoPreviewRows : public ProcedureRows {
 public:
  bool next(Row* row) override {
    graph::Event event;
    while (next_event(&event)) {
      const std::optional<graph::UndoConflict> conflict = plan_->conflict(event);
      if (!plan_->has_work(event) || conflict.has_value() != conflicts_) continue;
      *row = row_of(event, conflict);
      return true;
    }
    return false;
  }

 protected:
  enum Column : uint8_t { kAction, kEntity, kElementId, kNow, kThen, kConflict, kConflictTx, kTx, kColumns };

  explicit UndoPreviewRows(const ProcedureCall& call)
      : view_(whole_graph(call)),
        tx_(commit_to_undo(call)),
        now_us_(history_time_us(call)),
        shows_states_(call.yielded == nullptr || (*call.yielded)[kNow] || (*call.yielded)[kThen]) {}

  virtual void begin_pass() = 0;
  virtual std::optional<graph::UndoPlan> next_plan() = 0;  // nullopt ends the pass

  const graph::GraphView view_;
  const graph::TxId tx_;
  const uint64_t now_us_;

 private:
  bool next_event(graph::Event* event) {
    while (!plan_ || !unwrap(plan_->next(&*events_, event))) {
      plan_.reset();
      plan_ = next_plan();
      if (plan_) {
        events_ = plan_->events();
      } else {
        if (!std::exchange(conflicts_, false)) return false;
        begin_pass();
      }
    }
    return true;
  }

  Row row_of(const graph::Event& event, const std::optional<graph::UndoConflict>& conflict) const {
    static constexpr std::string_view kActions[] = {"delete", "revert", "restore"};
    const bool exists = plan_->state().exists(view_, event.entity);
    const bool will_exist = event.operation == Operation::kDelete || (event.operation == Operation::kUpdate && exists);
    return {Value::string(kActions[static_cast<size_t>(event.operation)]),
            Value::string(event.entity.is_node() ? "node" : "relationship"),
            Value::string(graph::element_id_of(view_, event.entity)),
            shows_states_ && exists ? state(event.entity, graph::Event()) : Value(),
            shows_states_ && will_exist ? state(event.entity, event) : Value(),
            conflict ? Value::string(conflict->message) : Value(),
            conflict ? tx_or_null(conflict->tx) : Value(),
            history_number(plan_->tx())};
  }

  // Returns the entity's state with the event undone.
  Value state(graph::EntityRef entity, const graph::Event& undone) const {
    const graph::Catalog& catalog = view_.catalog_data();
    const graph::RewoundGraph& before = plan_->state();
    graph::PropertyList properties = before.properties(view_, entity);
    std::erase_if(properties, [&](const auto& p) { return graph::find_property(undone.before, p.first) != nullptr; });
    properties.insert(properties.end(), undone.before.begin(), undone.before.end());
    graph::Map entries{{"properties", graph::properties_value(catalog, properties)}};
    if (entity.is_node()) {
      const auto labels =
          graph::changed_labels(before.labels(view_, entity.id()), undone.labels_added, undone.labels_removed);
      entries.emplace_back("labels", graph::labels_value(catalog, labels));
      return Value::map(std::move(entries));
    }
    const graph::RelationshipRecord r =
        undone.operation == Operation::kDelete ? undone.relationship : before.relationship(view_, entity.id());
    if (r.type == graph::kNoToken) return Value::map(std::move(entries));  // deleted since, which is a conflict
    entries.emplace_back("type", Value::string(catalog.type_name(r.type)));
    entries.emplace_back("start", Value::string(graph::element_id_of(view_, graph::EntityRef::node(r.start))));
    entries.emplace_back("end", Value::string(graph::element_id_of(view_, graph::EntityRef::node(r.end))));
    return Value::map(std::move(entries));
  }

  const bool shows_states_;
  std::optional<graph::UndoPlan> plan_;
  std::optional<graph::EventCursor> events_;  // of plan_
  bool conflicts_ = true;                     // the first pass
};

class CommitPreviewRows final : public UndoPreviewRows {
 public:
  explicit CommitPreviewRows(const ProcedureCall& call) : UndoPreviewRows(call), only_(undo_plan(call, view_)) {}

 private:
  void begin_pass() override { is_taken_ = false; }
  std::optional<graph::UndoPlan> next_plan() override {
    return std::exchange(is_taken_, true) ? std::nullopt : std::optional(only_);
  }

  const graph::UndoPlan only_;
  bool is_taken_ = false;
};

class StatementPreviewRows final : public UndoPreviewRows {
 public:
  explicit StatementPreviewRows(const ProcedureCall& call)
      : UndoPreviewRows(call), memory_bytes_(call.query.options().memory_budget_bytes) {
    begin_pass();
    lost_ = undo_->lost_batches();
  }

  bool next(Row* row) override {
    if (!lost_) return UndoPreviewRows::next(row);
    *row = Row(kColumns);
    (*row)[kConflict] = Value::string(*std::exchange(lost_, std::nullopt));
    (*row)[kTx] = history_number(undo_->statement_id());
    return true;
  }

 private:
  void begin_pass() override {
    undo_ = unwrap(StatementUndo::make(view_, tx_, now_us_, StatementUndo::Purpose::kPreview, memory_bytes_));
  }
  std::optional<graph::UndoPlan> next_plan() override {
    return undo_->next_batch() == 0 ? std::nullopt : unwrap(undo_->plan(view_));
  }

  const uint64_t memory_bytes_;
  std::unique_ptr<StatementUndo> undo_;
  std::optional<std::string> lost_;  // the message of the first row
};

std::vector<ProcedureOutput> undo_outputs(std::vector<ProcedureOutput> first) {
  return integer_outputs(std::move(first), {"nodesRestored", "nodesReverted", "nodesDeleted", "relationshipsRestored",
                                            "relationshipsReverted", "relationshipsDeleted"});
}

std::vector<ProcedureOutput> preview_outputs(const std::string& text_type) {
  return {{"action", text_type}, {"entity", text_type},   {"elementId", text_type},    {"now", "MAP?"},
          {"then", "MAP?"},      {"conflict", "STRING?"}, {"conflictTxId", "INTEGER?"}};
}

}  // namespace

void add_undo_procedures(ProcedureRegistry& registry) {
  registry.add({.name = "db.undo",
                .inputs = {{"txId", "INTEGER", {}}},
                .outputs = undo_outputs({}),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .description = "Reverses a commit's changes of nodes and relationships, or names the later commit that "
                               "is in the way.",
                .call = undo_commit});
  registry.add_reading("db.undo.preview", {{"txId", "INTEGER", {}}}, preview_outputs("STRING"),
                       "What db.undo would do to each node and relationship, conflicts first. Changes nothing.",
                       [](const ProcedureCall& call) { return std::make_unique<CommitPreviewRows>(call); });
  registry.add({.name = "db.undo.statement",
                .inputs = {{"txId", "INTEGER", {}}},
                .outputs = undo_outputs(integer_outputs({}, {"batches", "batchesUndone"})),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .runs_batches = true,
                .description = "Undoes all batches of the statement that made this commit, newest first. After a "
                               "conflict or an interruption, the same call continues. The counts other than `batches` "
                               "cover only this call.",
                .call = undo_statement});
  registry.add_reading("db.undo.statement.preview", {{"txId", "INTEGER", {}}},
                       integer_outputs(preview_outputs("STRING?"), {"txId"}),
                       "What db.undo.statement would do in each batch that is left, conflicts first. A row without an "
                       "action reports that the history has lost the first batches. Changes nothing.",
                       [](const ProcedureCall& call) { return std::make_unique<StatementPreviewRows>(call); });
}

}  // namespace graft::cypher
