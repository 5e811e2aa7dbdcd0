// db.undo, db.undo.statement and db.undo.commits.

#include <algorithm>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/utf8.h"
#include "cypher/access/database_editor.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_selection.h"
#include "cypher/procedures/history_time.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/catalog/stored_statement.h"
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

bool trigger_may_write(QueryContext& query, const graph::StoredStatement& trigger) {
  try {
    return query.options().nested->may_write(query, trigger.text);
  } catch (const QueryError&) {  // the trigger may be mended, and then gets the commits that it has not processed
    return true;
  }
}

// A trigger that bills each new order must not fire for a restored one, but a trigger that counts orders has to. So
// only the caller can decide. Returns whether the undo has to be hidden from the triggers.
bool skips_triggers(const ProcedureCall& call, UndoForm form, AfterTriggers choice) {
  const graph::CatalogData::StoredStatements triggers = after_triggers_of(call.query.view());
  if (triggers.empty() || choice == AfterTriggers::kFire) return false;
  if (choice == AfterTriggers::kSkip) {
    if (call.caller.rights != nullptr && !call.caller.rights->administers_database()) {
      throw_error(
          ErrorCode::kForbidden,
          "Only a user who may stop a trigger can skip it. That needs the role admin or ALL DATABASE PRIVILEGES "
          "on the database, which " +
              call.caller.rights->description() + " lacks.");
    }
    require_format(call.query, graph::kFormatWithHeldHistory, "The option {afterTriggers: 'skip'}");
    return true;
  }
  if (std::ranges::none_of(triggers, [&](const auto& trigger) { return trigger_may_write(call.query, *trigger); }))
    return false;
  const auto call_with = [&](const char* chosen) {
    graph::Map options = call.arguments[1].as_map();
    std::erase_if(options, [](const auto& option) { return option.first == "afterTriggers"; });
    options.emplace_back("afterTriggers", Value::string(chosen));
    return fmt::format("CALL {}({}, {})", undo_procedure_name(form),
                       graph::cypher_literal(call.arguments[0], graph::Quotes::kSingle),
                       graph::to_text(Value::map(std::move(options))));
  };
  throw_error(ErrorCode::kProcedureCallFailed,
              fmt::format("The undo was refused, because an `after` trigger could write for it. If the triggers keep "
                          "derived data, such as a count, let them fire:\n{}\nIf they must not act again, such as by "
                          "billing a restored order, skip them:\n{}",
                          call_with("fire"), call_with("skip")));
}

// Takes the step in the statement's current transaction.
void apply_step(const ProcedureCall& call, UndoForm form, const UndoRequest& request, const UndoStep& step) {
  if (step.outcome == UndoStep::Outcome::kFail)
    throw_error(ErrorCode::kProcedureCallFailed, step.verdict.conflict->message);
  if (step.outcome == UndoStep::Outcome::kSkip || step.verdict.counts == graph::EventCounts{}) return;
  QueryContext& query = call.query;
  graph::GraphMutations& transaction = query.writer();
  const graph::TxId tx = step.plan.tx();
  const graph::UndoNote note{tx, step.outcome == UndoStep::Outcome::kSplit || step.verdict.passes_over_creation,
                             form != UndoForm::kCommit, skips_triggers(call, form, request.after_triggers)};
  try {
    const size_t position = transaction.change_position();
    unwrap(step.plan.apply(step.verdict, transaction, query.options().change_bytes));
    transaction.mark_as_undo(position, note);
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
  const UndoRequest request = undo_request(call, UndoForm::kCommit);
  try {
    SelectionUndo undo(whole_graph(call), request.selected, SelectionUndo::Purpose::kPreview, request.on_conflict,
                       call.query.options().memory_budget_bytes);
    GRAFT_CHECK(undo.next_commit() != 0);
    const UndoStep step = *unwrap(undo.plan(whole_graph(call)));
    apply_step(call, UndoForm::kCommit, request, step);
    return make_rows({undone_counts(step.verdict.counts)});
  } catch (QueryError& error) {
    if (error.code == ErrorCode::kConstraintViolation || error.code == ErrorCode::kProcedureCallFailed)
      error.message += advice_to_keep_history(call);
    throw;
  }
}

void require_own_transaction(const ProcedureCall& call, UndoForm form) {
  whole_graph(call);  // a missing privilege is the more basic error
  if (call.batches->commits()) return;
  throw_error({ErrorCode::kTransactionStartFailed,
               fmt::format("{} commits batch by batch, so it needs an implicit transaction of its own, such as that of "
                           "session.run(). Call it outside of subqueries, and before the statement's other writes.",
                           undo_procedure_name(form)),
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
  SelectionUndoRun(const ProcedureCall& call, UndoForm form, const UndoRequest& request)
      : call_(call),
        form_(form),
        request_(request),
        start_(whole_graph(call)),
        undo_(start_, request.selected, SelectionUndo::Purpose::kUndo, request.on_conflict, memory_bytes()) {}

  UndoReport run() && {
    require_ended(call_, request_.selected);
    if (request_.selected.pending.empty()) {
      const graph::HistoryState history = graph::read_history_state(start_.reader());
      if (std::ranges::contains(history.holds, request_.hold.holder, &graph::HistoryHold::holder)) release_history();
      return {};
    }
    skips_triggers(call_, form_, request_.after_triggers);  // fails before the first commit, if at all
    // The undo may be refused, and the commit that then removes the cause must not end the window.
    unwrap(call_.batches->run([&] {
      call_.query.writer().protect_history();
      call_.query.writer().hold_history(request_.hold);
    }));
    if (request_.on_conflict == graph::OnConflict::kFail) refuse_foreseen_conflicts();
    try {
      while (const graph::TxId tx = undo_.next_commit()) undo_one(tx);
    } catch (const QueryError& error) {
      const bool is_refusal = error.code == ErrorCode::kForbidden || error.code == ErrorCode::kConstraintViolation;
      if (is_refusal && !has_begun()) release_history();
      throw_error(with_progress(error.error()));
    }
    graph::HistoryHold for_the_rest = request_.hold;
    for_the_rest.is_limited = 1;
    if ((report_.skipped.empty() && report_.split.empty()) || !has_begun()) release_history();
    else unwrap(call_.batches->run([&] { call_.query.writer().hold_history(for_the_rest); }));
    return std::move(report_);
  }

 private:
  struct Attempt {
    UndoStep::Outcome outcome = UndoStep::Outcome::kUndo;
    graph::EventCounts counts{};
    std::string conflict;
  };

  uint64_t memory_bytes() const { return call_.query.options().memory_budget_bytes; }

  void release_history() const {
    unwrap(call_.batches->run([&] { call_.query.writer().hold_history({.holder = request_.hold.holder}); }));
  }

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
    if (!has_begun()) release_history();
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
  Attempt attempt() {
    // Each batch uses the user's current privileges, so whole_graph() checks them again.
    const std::optional<UndoStep> step = unwrap(undo_.plan(whole_graph(call_)));
    if (!step) return {};
    apply_step(call_, form_, request_, *step);
    Attempt made{step->outcome};
    if (step->verdict.conflict) made.conflict = step->verdict.conflict->message;
    if (step->outcome != UndoStep::Outcome::kSkip) made.counts = step->verdict.counts;
    graph::GraphMutations& transaction = call_.query.writer();
    const std::optional<graph::Receipt>& receipt = request_.end_receipt;
    if (receipt && !has_committed() && made.counts != graph::EventCounts{} && !transaction.receipt(receipt->id))
      unwrap(transaction.add_receipt(*receipt));
    return made;
  }

  void undo_one(graph::TxId tx) {
    call_.query.check();
    Attempt made;
    if (const Status status = call_.batches->run([&] { made = attempt(); }); !status.ok()) {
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

  // Whether this call or an earlier one has reversed a part of the selection.
  bool has_begun() const {
    const graph::SelectedCommits& selected = request_.selected;
    return has_committed() || selected.pending.size() != selected.count || !selected.splits.empty();
  }

  Error with_progress(Error error) const {
    const graph::SelectedCommits& selected = request_.selected;
    if (!error.message.ends_with('.') && !error.message.ends_with(')')) error.message += '.';
    error.message += fmt::format(" Commits undone so far: {} of {}.",
                                 selected.count - selected.pending.size() + passed_, selected.count);
    if (!report_.split.empty()) {
      error.message += fmt::format(" Commits split by this call: {}.",
                                   abbreviated(graph::to_text(Value::list(report_.split)), 2000));
    }
    error.message += error.code == ErrorCode::kConstraintViolation
                         ? " To continue, remove the cause and make the same call again. To leave such commits whole "
                           "instead, call db.undo.commits with {onConflict: 'skip'}."
                         : " To continue, make the same call again.";
    if (has_committed()) error.effect = ErrorEffect::kPartial;
    return error;
  }

  const ProcedureCall& call_;
  const UndoForm form_;
  const UndoRequest& request_;
  const graph::GraphView start_;
  SelectionUndo undo_;
  UndoReport report_;
  uint64_t passed_ = 0;  // the commits that this call has reversed as a whole, or has found reversed
};

std::unique_ptr<ProcedureRows> undo_in_batches(const ProcedureCall& call, UndoForm form) {
  require_own_transaction(call, form);
  const UndoRequest request = undo_request(call, form);
  const graph::SelectedCommits& selected = request.selected;
  UndoReport report = SelectionUndoRun(call, form, request).run();
  Row row = undone_counts(report.counts);
  row.insert(row.begin(), {history_number(selected.count), history_number(report.undone)});
  if (form == UndoForm::kStatement) return make_rows({std::move(row)});
  const auto list_of = [](const std::vector<graph::TxId>& commits) {
    graph::List list;
    for (const graph::TxId tx : commits) list.push_back(history_number(tx));
    return Value::list(std::move(list));
  };
  for (graph::List* list : {&report.skipped, &report.split, &report.conflicts})
    row.push_back(Value::list(std::move(*list)));
  row.insert(row.end(), {list_of(selected.schema_changes), history_number(selected.newer), list_of(selected.expiries)});
  return make_rows({std::move(row)});
}

std::vector<ProcedureOutput> undo_outputs(std::vector<ProcedureOutput> first) {
  return integer_outputs(std::move(first), {"nodesRestored", "nodesReverted", "nodesDeleted", "relationshipsRestored",
                                            "relationshipsReverted", "relationshipsDeleted"});
}

}  // namespace

void add_undo_procedures(ProcedureRegistry& registry) {
  registry.add({.name = "db.undo",
                .inputs = undo_inputs(UndoForm::kCommit),
                .outputs = undo_outputs({}),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .description = "Reverses a commit's changes of nodes and relationships, or names the later commit that "
                               "is in the way.",
                .call = undo_commit});
  registry.add({.name = "db.undo.statement",
                .inputs = undo_inputs(UndoForm::kStatement),
                .outputs = undo_outputs(integer_outputs({}, {"batches", "batchesUndone"})),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .runs_batches = true,
                .description = "Undoes all batches of the statement that made this commit, like db.undo.commits with "
                               "{statement: txId}.",
                .call = [](const ProcedureCall& call) { return undo_in_batches(call, UndoForm::kStatement); }});
  std::vector<ProcedureOutput> outputs = undo_outputs(integer_outputs({}, {"commits", "commitsUndone"}));
  outputs.insert(outputs.end(), {{"skipped", "LIST<INTEGER>"},
                                 {"split", "LIST<INTEGER>"},
                                 {"conflicts", "LIST<STRING>"},
                                 {"schemaChanges", "LIST<INTEGER>"},
                                 {"newerCommits", "INTEGER"},
                                 {"expiries", "LIST<INTEGER>"}});
  registry.add({.name = "db.undo.commits",
                .inputs = undo_inputs(UndoForm::kSelection),
                .outputs = std::move(outputs),
                .mode = ProcedureMode::kWrite,
                .takes_long = true,
                .runs_batches = true,
                .description = "Undoes the selected commits, newest first. After an interruption, the same call "
                               "continues. `commits` counts the whole selection, and the following counts cover only "
                               "this call. `conflicts` has the reasons for the first 100 commits in `skipped` and "
                               "`split`. The schema stays as the commits in `schemaChanges` have left it. "
                               "`newerCommits` came after the first call, and are not selected. The commits in "
                               "`expiries` have deleted expired data, and are left out unless expiry is paused.",
                .call = [](const ProcedureCall& call) { return undo_in_batches(call, UndoForm::kSelection); }});
  add_undo_previews(registry);
}

}  // namespace graft::cypher
