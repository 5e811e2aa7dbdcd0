// db.undo, db.undo.statement and db.undo.commits.

#include <algorithm>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/utf8.h"
#include "cypher/access/database_editor.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_selection.h"
#include "cypher/procedures/history_time.h"
#include "graph/history/history_writer.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {
namespace {

using graph::SelectionUndo;
using graph::UndoStep;
using graph::Value;

constexpr size_t kConflictsInError = 10, kConflictsInResult = 100;  // a preview lists all

Row undone_counts(const graph::EventCounts& undone) {
  using enum graph::EventType;
  return counts_row(undone, {kNodeDeleted, kNodeUpdated, kNodeCreated, kRelationshipDeleted, kRelationshipUpdated,
                             kRelationshipCreated});
}

// Runs `reverse`, which undoes commit `tx` in the statement's current transaction.
void as_undo(QueryContext& query, graph::TxId tx, absl::FunctionRef<void()> reverse) {
  graph::GraphMutations& transaction = query.writer();
  try {
    const size_t position = transaction.change_position();
    reverse();
    transaction.mark_as_undo(position);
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
    graph::EventCounts undone{};
    as_undo(call.query, tx, [&] {
      graph::UndoPlan plan = unwrap(graph::UndoPlan::make(whole_graph(call), tx, history_time_us(call)));
      undone = unwrap(plan.apply(call.query.writer(), call.query.options().change_bytes));
    });
    return make_rows({undone_counts(undone)});
  } catch (QueryError& error) {
    if (error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kProcedureCallFailed)
      error.message += advice_to_keep_history(call);
    throw;
  }
}

void require_own_transaction(const ProcedureCall& call, std::string_view procedure) {
  whole_graph(call);  // a missing privilege is the more basic error
  if (call.batches->commits()) return;
  throw_error({ErrorCode::kTransactionStartFailed,
               fmt::format("{} commits batch by batch, so it needs an implicit transaction of its own, such as that of "
                           "session.run(). Call it outside of subqueries, and before the statement's other writes.",
                           procedure),
               ErrorDetail::kNeedsAutocommit});
}

void require_ended(const ProcedureCall& call, const graph::SelectedCommits& selected) {
  ServerInformation* const server = call.query.options().server;
  if (server == nullptr || selected.statement_token == 0) return;
  const std::string running = server->transaction_with_batches(selected.statement_token);
  if (running.empty()) return;
  throw_error(ErrorCode::kProcedureCallFailed,
              fmt::format("Statement {} is still running, so nothing was undone. Wait for its end, or run TERMINATE "
                          "TRANSACTION '{}' on the leader. Then make the same call again.",
                          selected.statement_id, running));
}

// What one call has done. The lists are in the order of the undo, newest first.
struct UndoReport {
  uint64_t undone = 0;  // the commits that were reversed as a whole, and had something left to undo
  graph::EventCounts counts{};
  graph::List skipped, split, conflicts;
};

class SelectionUndoRun {
 public:
  SelectionUndoRun(const ProcedureCall& call, const UndoRequest& request)
      : call_(call),
        request_(request),
        start_(whole_graph(call)),
        undo_(start_, request.selected, SelectionUndo::Purpose::kUndo, request.on_conflict, memory_bytes()) {}

  UndoReport run() && {
    require_ended(call_, request_.selected);
    if (request_.selected.pending.empty()) return {};
    // The undo may be refused, and the commit that then removes the cause must not end the window.
    unwrap(call_.batches->run([&] { call_.query.writer().protect_history(); }));
    if (request_.on_conflict == graph::OnConflict::kFail) refuse_foreseen_conflicts();
    try {
      while (const graph::TxId tx = undo_.next_commit()) undo_one(tx);
    } catch (const QueryError& error) {
      throw_error(with_progress(error.error()));
    }
    return std::move(report_);
  }

 private:
  struct Attempt {
    UndoStep::Outcome outcome = UndoStep::Outcome::kUndo;
    graph::EventCounts counts{};
    std::string conflict;
  };

  uint64_t memory_bytes() const { return call_.query.options().memory_budget_bytes; }

  void refuse_foreseen_conflicts() const {
    const graph::SelectedCommits& selected = request_.selected;
    SelectionUndo preview(start_, selected, SelectionUndo::Purpose::kPreview, request_.on_conflict, memory_bytes());
    std::string listed;
    size_t conflicts = 0;
    while (preview.next_commit() != 0) {
      const std::optional<UndoStep> step = unwrap(preview.plan(start_));
      if (step && step->verdict.conflict && ++conflicts <= kConflictsInError)
        listed += step->verdict.conflict->message + '\n';
    }
    if (conflicts == 0) return;
    const std::string selection =
        selected.statement_id == 0 ? "the selection" : fmt::format("{{statement: {}}}", selected.statement_id);
    Error error{ErrorCode::kProcedureCallFailed,
                fmt::format("{}Nothing was undone, because of conflicts in {} of {} commits. The preview lists them "
                            "all. To leave those commits whole and undo the others, call db.undo.commits with {} and "
                            "{{onConflict: 'skip'}}.",
                            listed, conflicts, selected.pending.size(), selection)};
    // The history's protection is committed. If the error did not own to that, the server would warn of changed data.
    error.effect = ErrorEffect::kPartial;
    throw_error(error);
  }

  // Runs in the batch's transaction, and again if that transaction meets a concurrent write.
  Attempt attempt(graph::TxId tx) {
    Attempt made;
    graph::GraphMutations& transaction = call_.query.writer();
    as_undo(call_.query, tx, [&] {
      // Each batch uses the user's current privileges, so whole_graph() checks them again.
      const std::optional<UndoStep> step = unwrap(undo_.plan(whole_graph(call_)));
      if (!step) return;
      made.outcome = step->outcome;
      if (step->verdict.conflict) made.conflict = step->verdict.conflict->message;
      if (made.outcome == UndoStep::Outcome::kFail) throw_error(ErrorCode::kProcedureCallFailed, made.conflict);
      if (made.outcome == UndoStep::Outcome::kSkip) return;
      unwrap(step->plan.apply(step->verdict, transaction, call_.query.options().change_bytes));
      made.counts = step->verdict.counts;
    });
    const std::optional<graph::Receipt>& receipt = request_.end_receipt;
    if (receipt && !has_committed() && made.counts != graph::EventCounts{} && !transaction.receipt(receipt->id))
      unwrap(transaction.add_receipt(*receipt));
    return made;
  }

  void undo_one(graph::TxId tx) {
    call_.query.check();
    Attempt made;
    if (const Status status = call_.batches->run([&] { made = attempt(tx); }, tx); !status.ok()) {
      Error error = status.error();
      if (error.code != ErrorCode::kConstraintViolation) throw_error(error);
      error.message = fmt::format("Commit {} cannot be undone: {}", tx, error.message);
      if (request_.on_conflict == graph::OnConflict::kFail) throw_error(error);
      made = {UndoStep::Outcome::kSkip, {}, std::move(error.message)};
    }
    std::ranges::transform(report_.counts, made.counts, report_.counts.begin(), std::plus());
    if (made.outcome == UndoStep::Outcome::kUndo) {
      ++passed_;
      if (made.counts != graph::EventCounts{}) ++report_.undone;
      return;
    }
    (made.outcome == UndoStep::Outcome::kSkip ? report_.skipped : report_.split).push_back(history_number(tx));
    if (report_.conflicts.size() < kConflictsInResult) report_.conflicts.push_back(Value::string(made.conflict));
  }

  bool has_committed() const { return report_.counts != graph::EventCounts{}; }

  Error with_progress(Error error) const {
    const graph::SelectedCommits& selected = request_.selected;
    if (!error.message.ends_with('.') && !error.message.ends_with(')')) error.message += '.';
    error.message += fmt::format(" Commits undone so far: {} of {}.",
                                 selected.count - selected.pending.size() + passed_, selected.count);
    if (!report_.split.empty()) {  // a later call cannot tell that these were not undone as a whole
      error.message += fmt::format(" Commits split by this call: {}.",
                                   abbreviated(graph::to_text(Value::list(report_.split)), 2000));
    }
    error.message += " To continue, make the same call again.";
    if (has_committed()) error.effect = ErrorEffect::kPartial;
    return error;
  }

  const ProcedureCall& call_;
  const UndoRequest& request_;
  const graph::GraphView start_;
  SelectionUndo undo_;
  UndoReport report_;
  uint64_t passed_ = 0;  // the commits that this call has reversed as a whole, or has found reversed
};

Row totals_row(const UndoRequest& request, const UndoReport& report) {
  Row row = undone_counts(report.counts);
  row.insert(row.begin(), {history_number(request.selected.count), history_number(report.undone)});
  return row;
}

std::unique_ptr<ProcedureRows> undo_statement(const ProcedureCall& call) {
  require_own_transaction(call, "db.undo.statement");
  const UndoRequest request = request_for_statement(call);
  return make_rows({totals_row(request, SelectionUndoRun(call, request).run())});
}

std::unique_ptr<ProcedureRows> undo_commits(const ProcedureCall& call) {
  require_own_transaction(call, "db.undo.commits");
  const UndoRequest request = request_for_commits(call);
  UndoReport report = SelectionUndoRun(call, request).run();
  graph::List schema_changes;
  for (const graph::TxId tx : request.selected.schema_changes) schema_changes.push_back(history_number(tx));
  Row row = totals_row(request, report);
  for (graph::List* list : {&report.skipped, &report.split, &report.conflicts, &schema_changes})
    row.push_back(Value::list(std::move(*list)));
  row.push_back(history_number(request.selected.newer));
  return make_rows({std::move(row)});
}

std::vector<ProcedureOutput> undo_outputs(std::vector<ProcedureOutput> first) {
  return integer_outputs(std::move(first), {"nodesRestored", "nodesReverted", "nodesDeleted", "relationshipsRestored",
                                            "relationshipsReverted", "relationshipsDeleted"});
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
  registry.add({.name = "db.undo.statement",
                .inputs = {{"txId", "INTEGER", {}}},
                .outputs = undo_outputs(integer_outputs({}, {"batches", "batchesUndone"})),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .runs_batches = true,
                .description = "Undoes all batches of the statement that made this commit, like db.undo.commits with "
                               "{statement: txId}.",
                .call = undo_statement});
  std::vector<ProcedureOutput> outputs = undo_outputs(integer_outputs({}, {"commits", "commitsUndone"}));
  outputs.insert(outputs.end(), {{"skipped", "LIST<INTEGER>"},
                                 {"split", "LIST<INTEGER>"},
                                 {"conflicts", "LIST<STRING>"},
                                 {"schemaChanges", "LIST<INTEGER>"},
                                 {"newerCommits", "INTEGER"}});
  registry.add({.name = "db.undo.commits",
                .inputs = selection_inputs(),
                .outputs = std::move(outputs),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .runs_batches = true,
                .description = "Undoes the selected commits, newest first. After an interruption, the same call "
                               "continues. `commits` counts the whole selection, and the following counts cover only "
                               "this call. `conflicts` has the reasons for the first 100 commits in `skipped` and "
                               "`split`. The schema stays as the commits in `schemaChanges` have left it. "
                               "`newerCommits` came after the first call, and are not selected.",
                .call = undo_commits});
  add_undo_previews(registry);
}

}  // namespace graft::cypher
