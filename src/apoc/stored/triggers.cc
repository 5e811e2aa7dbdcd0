// apoc.trigger.*: these procedures only keep the definitions. The server runs them (server/stored).

#include <fmt/format.h>

#include "apoc/stored/definitions.h"
#include "graph/access/owner.h"
#include "graph/history/change_stream.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/kept_backlog.h"

namespace graft::cypher::apoc {
namespace {

constexpr StoredStatement::Kind kTriggerKind = StoredStatement::Kind::kTrigger;

Row trigger_row(const StoredStatement& trigger, bool installed, bool paused = false) {
  return {Value::string(trigger.name),    Value::string(trigger.text), trigger.selector,
          Value::map(trigger.parameters), Value::boolean(installed),   Value::boolean(paused)};
}

StoredStatement::Occasion trigger_occasion(const Value& selector) {
  const std::string phase = selector.is_null() ? "before" : ApocConfig(selector).text("phase", "before");
  if (phase == "before") return StoredStatement::Occasion::kBeforeCommit;
  if (phase == "after" || phase == "afterAsync") return StoredStatement::Occasion::kAfterCommit;
  throw_error(ErrorCode::kArgument, "The phase '" + phase + "' is not supported: use before, after or afterAsync.");
}

// An `after` trigger is a consumer of the database's change stream.
void enable_change_stream(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  std::optional<graph::DatabaseRecord> database = graph::database_by_number(view, view.database());
  if (!database) throw_error(graph::dropped_database());
  const graph::HistoryOptions history = graph::history_options(database->options);
  if (!history.keeps_records()) {
    throw_error(ErrorCode::kArgument,
                "An `after` trigger reads the database's history, which is switched off: set the option `history`.");
  }
  if (history.capture != graph::Enrichment::kOff) return;
  database->options.enrichment = graph::Enrichment::kDiff;
  graph::put_database(writer_of(call), *database);
}

using TriggerPause = graph::StoredProgress::Pause;

uint64_t statement_time_us(const ProcedureCall& call) {
  return static_cast<uint64_t>(call.query.now() / std::chrono::microseconds(1));
}

// Where an `after` trigger would go on.
struct TriggerPosition {
  graph::StoredProgress progress;
  graph::StreamCursor cursor;  // valid, unlike the one in `progress`
  // The commits that the trigger had to process, and that are gone. A graph that an older format has separated from its
  // history has no record of them.
  uint64_t lost_commits = 0;
};

TriggerPosition position_of_trigger(const ProcedureCall& call, const StoredStatement& trigger) {
  const graph::GraphView& view = call.query.view();
  graph::StoredProgress progress = graph::read_progress(view, trigger);
  uint64_t lost = std::exchange(progress.lost_commits, 0);
  if (!graph::has_kept_backlog(view, trigger)) lost += std::exchange(progress.kept, {}).commits;
  std::optional<graph::TxId> passed = std::exchange(progress.separated_at, std::nullopt);
  const Result<graph::StreamCursor> stored = graph::parse_cursor(progress.cursor, view, statement_time_us(call));
  const bool is_valid = !passed && stored.ok();
  if (const auto old = graph::decode_cursor(progress.cursor);
      !passed && old && old->database == view.database() && progress.incarnation != 0)
    passed = old->passed_tx();
  if (!is_valid && !passed) progress.pauses.clear();  // they have the numbers of another history
  if (trigger.state == StoredStatement::State::kStopped && progress.pauses.empty())  // needs nothing from the history
    return {progress, graph::current_cursor(view), lost};
  if (is_valid) return {progress, *stored, lost};
  const graph::StreamCursor earliest = graph::earliest_cursor(view, statement_time_us(call));
  return {progress, earliest, lost + (passed ? progress.commits_between(*passed, earliest.tx) : 0)};
}

// Returns the progress with a valid cursor, for a transaction that stops or starts the trigger.
graph::StoredProgress repaired_progress(const ProcedureCall& call, const StoredStatement& trigger) {
  graph::read_progress(writer_of(call), trigger);  // conflicts with a concurrent run
  TriggerPosition at = position_of_trigger(call, trigger);
  at.progress.lost_commits = at.lost_commits;
  at.progress.cursor = at.cursor.text();
  return std::move(at.progress);
}

void require_whole_backlog(const StoredStatement& trigger, uint64_t lost_commits) {
  if (lost_commits == 0) return;
  throw_error(ErrorCode::kArgument,
              fmt::format("The {} has not processed {} commit{} that the history no longer has, so it was not started. "
                          "Do its work for that data with a query of your own. Then let it go on with the remaining "
                          "commits: CALL apoc.trigger.skip({}).",
                          trigger.title(), lost_commits, lost_commits == 1 ? "" : "s",
                          graph::to_text(Value::string(trigger.name))));
}

// The columns `backlog` and `lostCommits`.
Row trigger_backlog(const ProcedureCall& call, const StoredStatement& trigger) {
  if (!trigger.runs_in_background()) return Row(2);
  const TriggerPosition at = position_of_trigger(call, trigger);
  const uint64_t last = graph::current_cursor(call.query.view()).tx;
  return {count_value(at.progress.kept.commits + at.progress.commits_between(at.cursor.passed_tx(), last)),
          count_value(at.lost_commits)};
}

enum class LostCommits : uint8_t { kRefuse, kSkip };

// A trigger that is mended or started goes on where its predecessor was. As in APOC, the commits between a stop and a
// start are skipped.
void activate_trigger(const ProcedureCall& call, StoredStatement* trigger, const StoredStatementPtr& predecessor,
                      LostCommits lost = LostCommits::kRefuse) {
  constexpr size_t kMaxPausesInBacklog = 1000;
  if (trigger->occasion == StoredStatement::Occasion::kBeforeCommit) return activate(call, trigger, {});
  enable_change_stream(call);
  writer_of(call).read_whole_graph();  // no commit may come between the cursor and this transaction
  const graph::StreamCursor now = graph::current_cursor(call.query.view());
  if (predecessor == nullptr || !predecessor->runs_in_background())
    return activate(call, trigger, {.cursor = now.text()});
  graph::StoredProgress progress = repaired_progress(call, *predecessor);
  if (lost == LostCommits::kRefuse) require_whole_backlog(*trigger, progress.lost_commits);
  progress.lost_commits = 0;
  for (TriggerPause& pause : progress.pauses) pause.last_tx = std::min(pause.last_tx, now.tx);
  std::erase_if(progress.pauses, [](const TriggerPause& pause) { return pause.last_tx <= pause.after_tx; });
  if (progress.pauses.size() > kMaxPausesInBacklog) {
    throw_error(ErrorCode::kArgument, "The " + trigger->title() +
                                          " has been stopped over 1,000 times without catching up. Remove the trigger, "
                                          "which discards its backlog, and install it again.");
  }
  activate(call, trigger, std::move(progress));
}

void keep_backlog_for_start(const ProcedureCall& call, const StoredStatement& trigger) {
  writer_of(call).read_whole_graph();  // the pause begins exactly at this transaction
  const graph::StreamCursor now = graph::current_cursor(call.query.view());
  graph::StoredProgress progress = repaired_progress(call, trigger);
  if (progress.cursor == now.text()) progress.pauses.clear();
  else progress.pauses.push_back({.after_tx = now.tx});
  progress.incarnation = graph::database_incarnation(call.query.view());
  unwrap(graph::write_progress(writer_of(call), trigger, progress));
}

Row install_trigger(const ProcedureCall& call) {
  if (call.query.view().access() != nullptr) {
    throw_error(ErrorCode::kForbidden,
                "A trigger sees the changes of all users, so its owner must be allowed to read the whole graph.");
  }
  StoredStatement trigger =
      new_definition(call, kTriggerKind, call.arguments[0].as_string(), call.arguments[1].as_string());
  trigger.selector = call.arguments[2];
  trigger.occasion = trigger_occasion(trigger.selector);
  trigger.parameters = ApocConfig(call.arguments[3]).map("params");
  check_stored_text(call, trigger.text, QueryType::kWrite);
  activate_trigger(call, &trigger, named_definition(call, kTriggerKind));
  return trigger_row(trigger, true);
}

std::vector<Row> install_trigger_rows(const ProcedureCall& call) { return {install_trigger(call)}; }

std::vector<Row> add_trigger_rows(const ProcedureCall& call) {
  const StoredStatementPtr replaced = named_definition(call, kTriggerKind);
  if (replaced == nullptr) return {install_trigger(call)};
  return {trigger_row(*replaced, false), install_trigger(call)};
}

std::vector<Row> drop_trigger_rows(const ProcedureCall& call) {
  const StoredStatementPtr trigger = named_definition(call, kTriggerKind);
  if (trigger == nullptr) return {};
  writer_of(call).drop_stored_statement(trigger);
  return {trigger_row(*trigger, false)};
}

std::vector<Row> remove_trigger_rows(const ProcedureCall& call) {
  if (named_definition(call, kTriggerKind) != nullptr) return drop_trigger_rows(call);
  return {{call.arguments[0], Value(), Value(), Value(), Value::boolean(false), Value::boolean(false)}};
}

std::vector<Row> drop_all_trigger_rows(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const StoredStatementPtr& trigger : definitions_of(call, kTriggerKind)) {
    call.query.check();
    writer_of(call).drop_stored_statement(trigger);
    rows.push_back(trigger_row(*trigger, false));
  }
  return rows;
}

std::vector<Row> stop_trigger_rows(const ProcedureCall& call) {
  const StoredStatementPtr old = named_definition(call, kTriggerKind);
  if (old == nullptr) return {};
  StoredStatement trigger = *old;
  if (trigger.runs_in_background() && trigger.state != StoredStatement::State::kStopped)
    keep_backlog_for_start(call, trigger);
  trigger.state = StoredStatement::State::kStopped;
  unwrap(writer_of(call).put_stored_statement(trigger));
  return {trigger_row(trigger, true, true)};
}

std::vector<Row> start_trigger_rows(const ProcedureCall& call) {
  const StoredStatementPtr old = named_definition(call, kTriggerKind);
  if (old == nullptr) return {};
  StoredStatement trigger = *old;
  activate_trigger(call, &trigger, old);
  return {trigger_row(trigger, true)};
}

// Returns nullopt if no commit is left.
std::optional<graph::TxId> pass_over_commit(const graph::GraphView& view, const StoredStatement& trigger,
                                            const graph::StreamCursor& from, graph::StoredProgress* progress) {
  if (progress->kept.commits != 0) {
    graph::KeptBacklog kept(view, trigger);
    unwrap(kept.open(progress->kept));
    unwrap(kept.next());
    progress->kept = kept.progress_at(graph::StreamCursor::kEndOfCommit);
    return kept.cursor().tx;
  }
  graph::ChangeStream stream(view, from, {});
  if (!unwrap(stream.next())) return std::nullopt;
  graph::StreamCursor passed = stream.cursor();
  passed.seq = graph::StreamCursor::kEndOfCommit;
  progress->cursor = passed.text();
  return passed.tx;
}

std::vector<Row> skip_commit_rows(const ProcedureCall& call) {
  const StoredStatementPtr old = named_definition(call, kTriggerKind);
  if (old == nullptr) return {};
  const graph::GraphView& view = call.query.view();
  const auto owners_rights = graph::Owner::of(*old).current_rights(view.unrecorded(), call.query.options().database);
  if (const Status fit = graph::check_owner_may_run(*old, owners_rights.get());
      !fit.ok() && call.caller.rights != nullptr)
    throw_error(ErrorCode::kArgument,
                "The trigger cannot run for any commit, so nothing was skipped. " + fit.error().message);
  graph::StoredProgress progress = graph::read_progress(writer_of(call), *old);
  const Result<graph::StreamCursor> from = graph::parse_cursor(progress.cursor, view, statement_time_us(call));
  const bool is_running = graph::is_scheduled(view, *old, progress);
  if (old->runs_in_background() && ((is_running && !from.ok()) || position_of_trigger(call, *old).lost_commits != 0)) {
    StoredStatement trigger = *old;
    activate_trigger(call, &trigger, old, LostCommits::kSkip);
    return {{Value::string(trigger.name), Value()}};
  }
  if (from.ok() && !progress.error.empty() && is_running) {
    if (const std::optional<graph::TxId> tx = pass_over_commit(view, *old, *from, &progress)) {
      StoredStatement trigger = *old;
      activate(call, &trigger, std::move(progress));
      return {{Value::string(trigger.name), count_value(*tx)}};
    }
  }
  throw_error(ErrorCode::kArgument,
              "The " + old->title() + " is not failing at a commit, so nothing was skipped: see apoc.trigger.list().");
}

std::vector<Row> change_trigger_owner_rows(const ProcedureCall& call) {
  const StoredStatementPtr trigger = named_definition(call, kTriggerKind);
  if (trigger == nullptr) return {};
  change_owner(call, *trigger);
  return {call.arguments};
}

std::vector<Row> list_trigger_rows(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  std::vector<Row> rows;
  for (const StoredStatementPtr& trigger : definitions_of(call, kTriggerKind)) {
    const bool runs = trigger->runs_in_background()
                          ? graph::is_scheduled(view, *trigger, graph::read_progress(view, *trigger))
                          : trigger->state == StoredStatement::State::kActive;
    rows.push_back(with_status(call, *trigger, trigger_row(*trigger, true, !runs)));
    std::ranges::move(trigger_backlog(call, *trigger), std::back_inserter(rows.back()));
  }
  return rows;
}

ProcedureFunction for_database_administrators(std::vector<Row> (*rows)(const ProcedureCall&)) {
  return [rows](const ProcedureCall& call) {
    require_database_administrator(call);
    return make_rows(rows(call));
  };
}

}  // namespace

void add_trigger_procedures(ProcedureRegistry& registry) {
  struct Form {
    std::string name;
    std::vector<Row> (*rows)(const ProcedureCall&);
  };
  // APOC has each procedure twice: for a named database, and under an older name for the session's database.
  const auto add = [&](const Form& named, const Form& own, const std::string& inputs, const std::string& description,
                       int traits = kAdministers) {
    const std::string rest =
        inputs + ") :: (name :: STRING, query :: STRING, selector :: MAP, params :: MAP, installed :: BOOLEAN, " +
        "paused :: BOOLEAN" +
        (traits == 0 ? std::string(", ") + kStatusColumns + ", backlog :: INTEGER, lostCommits :: INTEGER" : "") + ")";
    add_procedures(registry, {{"trigger." + named.name + "(databaseName :: STRING, " + rest,
                               in_named_database(0, for_database_administrators(named.rows)),
                               description + " the named database.", traits, 0},
                              {"trigger." + own.name + "(" + rest, for_database_administrators(own.rows),
                               description + " this database.", traits}});
  };
  add({"install", install_trigger_rows}, {"add", add_trigger_rows},
      "name :: STRING, statement :: STRING, selector :: MAP?, config = {} :: MAP",
      "Runs the statement before or after each commit in");
  add({"drop", drop_trigger_rows}, {"remove", remove_trigger_rows}, "name :: STRING", "Removes a trigger from");
  add({"dropAll", drop_all_trigger_rows}, {"removeAll", drop_all_trigger_rows}, "", "Removes all triggers from");
  add({"stop", stop_trigger_rows}, {"pause", stop_trigger_rows}, "name :: STRING", "Stops a trigger of");
  add({"start", start_trigger_rows}, {"resume", start_trigger_rows}, "name :: STRING", "Starts a trigger of");
  add({"show", list_trigger_rows}, {"list", list_trigger_rows}, "", "Lists the triggers of", 0);
  add_procedures(
      registry,
      {{"trigger.skip(name :: STRING) :: (name :: STRING, txId :: INTEGER)",
        for_database_administrators(skip_commit_rows),
        "Lets a failing `after` trigger skip the one commit at which it fails, or the commits that it has lost.",
        kAdministers},
       {"trigger.setOwner(name :: STRING, user :: STRING) :: (name :: STRING, owner :: STRING)",
        for_database_administrators(change_trigger_owner_rows), "Lets a trigger run with the rights of another user.",
        kAdministers}});
}

}  // namespace graft::cypher::apoc
