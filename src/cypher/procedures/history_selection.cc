#include "cypher/procedures/history_selection.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "base/codec.h"
#include "base/utf8.h"
#include "cypher/functions/moment_text.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_time.h"
#include "graph/catalog/stored_statement.h"
#include "graph/history/event_values.h"
#include "graph/history/moment.h"
#include "graph/history/time_limit.h"
#include "graph/value/cypher_text.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/maintenance/expiry.h"

namespace graft::cypher {
namespace {

using graph::CommitSelection;
using graph::Value;
using graph::ValueType;

[[noreturn]] void refuse_selection_key(std::string_view key, std::string_view expected, const Value& value) {
  throw_error(ErrorCode::kArgument, fmt::format("`{}` of the selection must be {}, but was {}.", abbreviated(key, 80),
                                                expected, abbreviated(graph::to_text(value), 80)));
}

// Returns null if the key is absent.
const Value* selection_entry(const Value& selection, std::string_view key, ValueType type, std::string_view expected) {
  const Value* value = selection.find(key);
  if (value != nullptr && value->type() != type) refuse_selection_key(key, expected, *value);
  return value;
}

std::optional<graph::TxId> selection_bound(const ProcedureCall& call, std::string_view key,
                                           const graph::HistoryState& window) {
  const Value* given = call.arguments[0].find(key);
  if (given == nullptr) return std::nullopt;
  const Value moment = given->type() == ValueType::kString ? unwrap(parse_moment(given->as_string())) : *given;
  const Result<graph::TxId> tx = graph::commit_at(call.query.view(), moment, history_time_us(call));
  if (!tx.ok()) {
    throw_error(tx.error().code, fmt::format("Nothing was undone, because `{}` is not in the history. {} {}", key,
                                             graph::describe_window(window), tx.error().message));
  }
  if (moment.type() != ValueType::kDuration) return *tx;
  throw_error(ErrorCode::kArgument,
              fmt::format("With a duration for `{0}`, a call that continues the undo would select other commits. Give "
                          "{0}: {1}, which is that moment now.",
                          key, *tx));
}

std::optional<std::vector<graph::TxId>> listed_commits(const Value& selection) {
  constexpr std::string_view kExpected = "a list of integers";
  const Value* list = selection_entry(selection, "txIds", ValueType::kList, kExpected);
  if (list == nullptr) return std::nullopt;
  std::vector<graph::TxId> all;
  for (const Value& item : list->items()) {
    QueryContext::tick();
    if (item.type() != ValueType::kInteger) refuse_selection_key("txIds", kExpected, item);
    all.push_back(static_cast<graph::TxId>(item.as_integer()));
  }
  std::ranges::sort(all);
  return all;
}

// The answer depends on a hidden author in no other way than db.history() shows, with its null for the user.
std::function<CommitSelection::Match(const graph::CommitAuthor&)> author_condition(const ProcedureCall& call) {
  const Value* user = selection_entry(call.arguments[0], "user", ValueType::kString, "a string");
  const Value* metadata = selection_entry(call.arguments[0], "metadata", ValueType::kMap, "a map");
  if (metadata != nullptr && metadata->as_map().empty())
    refuse_selection_key("metadata", "a map with at least one entry", *metadata);
  if (user == nullptr && metadata == nullptr) return nullptr;
  const ProcedureContext& caller = call.caller;
  if (user != nullptr && !may_see_commits_of(caller, user->as_string()))
    throw_error(ErrorCode::kForbidden, "A selection by another user needs the privilege SHOW TRANSACTION.");
  return [&caller, user, metadata](const graph::CommitAuthor& author) {
    using enum CommitSelection::Match;
    if (!may_see_author(caller, author)) return user == nullptr ? kHidden : kNo;
    if (user != nullptr && user->as_string() != author.user) return kNo;
    return metadata == nullptr || graph::has_metadata(author, metadata->as_map()) ? kYes : kNo;
  };
}

// Drivers send the entries of a map in any order.
void encode_canonically(const Value& value, std::string* out) {
  QueryContext::tick();
  if (value.type() == ValueType::kList) {
    *out += '[';
    for (const Value& item : value.items()) encode_canonically(item, out);
    *out += ']';
  } else if (value.type() == ValueType::kMap) {
    graph::Map entries = value.as_map();
    std::ranges::sort(entries, {}, &graph::Map::value_type::first);
    *out += '{';
    for (const auto& [key, item] : entries) {
      ByteWriter(out).bytes(key);
      encode_canonically(item, out);
    }
    *out += '}';
  } else {
    ByteWriter(out).bytes(graph::to_text(value));
  }
}

// A copy of the database has its receipts, but other commits, so the hash includes the database.
Sum128 hash_of_selection(const graph::GraphView& view, const Value& selection) {
  std::string bytes = fmt::format("undo in database {}", view.database());
  encode_canonically(selection, &bytes);
  return hash128(bytes);
}

// A receipt expires one idempotencyWindow after its time. That time is set ahead, so that the receipt outlasts the
// records that the undo protects.
uint64_t end_receipt_time_ms(const ProcedureCall& call, const graph::DatabaseOptions& options) {
  constexpr uint64_t kLongestSeconds = uint64_t{100} * 365 * 86'400;
  return history_time_us(call) / 1000 +
         2 * std::min(graph::history_options(options).keep_seconds, kLongestSeconds) * 1000;
}

AfterTriggers triggers_option(const Value& options) {
  const Value* given = options.find("afterTriggers");
  if (given == nullptr || given->is_null()) return AfterTriggers::kNotChosen;
  const std::string_view name = given->type() == ValueType::kString ? given->as_string() : "";
  if (name == "fire") return AfterTriggers::kFire;
  if (name == "skip") return AfterTriggers::kSkip;
  throw_error(ErrorCode::kArgument, "The option afterTriggers must be 'fire' or 'skip'.");
}

graph::OnConflict conflict_option(const Value& options) {
  const Value* given = options.find("onConflict");
  if (given == nullptr || given->is_null()) return graph::OnConflict::kFail;
  const std::string_view name = given->type() == ValueType::kString ? given->as_string() : "";
  if (name == "fail") return graph::OnConflict::kFail;
  if (name == "skip") return graph::OnConflict::kSkip;
  if (name == "split") return graph::OnConflict::kSplit;
  throw_error(ErrorCode::kArgument, "The option onConflict must be 'fail', 'skip' or 'split'.");
}

CommitSelection parse_selection(const ProcedureCall& call, const graph::HistoryState& window) {
  const Value& given = call.arguments[0];
  // To take a null for an absent key would let a missing value select far more commits.
  for (const auto& [key, value] : given.as_map())
    if (value.is_null()) refuse_selection_key(key, "left out or have a value", value);
  CommitSelection selection;
  selection.match_author = author_condition(call);
  selection.after = selection_bound(call, "after", window);
  selection.until = selection_bound(call, "until", window).value_or(UINT64_MAX);
  selection.tx_ids = listed_commits(given);
  if (const Value* statement = selection_entry(given, "statement", ValueType::kInteger, "a txId"))
    selection.statement = static_cast<graph::TxId>(statement->as_integer());
  if (!selection.after && !selection.statement && !selection.tx_ids) {
    throw_error(ErrorCode::kArgument,
                "The selection needs a start, so that no commit is missed because it has left the history. Add "
                "`after` with a txId or a datetime from before the first commit. " +
                    graph::describe_window(window));
  }
  if (selection.after > selection.until)
    throw_error(ErrorCode::kArgument, "`until` of the selection is earlier than `after`.");
  return selection;
}

CommitSelection selection_of(const ProcedureCall& call, UndoForm form, const graph::HistoryState& window) {
  if (form == UndoForm::kSelection) return parse_selection(call, window);
  const auto tx = static_cast<graph::TxId>(call.arguments[0].as_integer());
  if (form == UndoForm::kStatement) return {.statement = tx};
  CommitSelection one{.tx_ids = std::vector{tx}, .repeats_undos = true};
  if (call.caller.transaction != nullptr) one.uncommitted_undos = call.caller.transaction->undos();
  return one;
}

void leave_out(bool (*is_meant)(const graph::CommitAuthor&), CommitSelection::Match as, CommitSelection* selection) {
  selection->match_author = [is_meant, as, match = std::move(selection->match_author)](const auto& author) {
    const CommitSelection::Match result = match ? match(author) : CommitSelection::Match::kYes;
    return result == CommitSelection::Match::kYes && is_meant(author) ? as : result;
  };
}

// If such commits were reversed while the triggers fire, a count would be corrected twice. If they stayed, what a
// trigger has deleted would not come back.
void refuse_commits_of_firing_triggers(const graph::SelectedCommits& selected) {
  if (selected.trigger_commits.empty()) return;
  throw_error(
      ErrorCode::kProcedureCallFailed,
      fmt::format("Nothing was undone. The selection includes commits of `after` triggers, such as commit {}, so "
                  "triggers that fire would correct their data twice. Select only the clients' commits, by `user`, "
                  "`metadata` or "
                  "`txIds`. Or reverse the triggers' commits too, with {{afterTriggers: 'skip'}}. Then choose an "
                  "`after` by which the "
                  "triggers had caught up, or their work for earlier commits is lost as well.",
                  selected.trigger_commits.front()));
}

void refuse_empty_selection(const ProcedureCall& call, UndoForm form, const graph::SelectedCommits& selected,
                            const std::string& database) {
  if (selected.count != 0) return;
  if (!selected.expiries.empty()) {
    throw_error(ErrorCode::kProcedureCallFailed,
                fmt::format("Nothing was undone. Commit {} has deleted expired data, which would expire again at once. "
                            "First run ALTER DATABASE {} SET OPTION expiry 'PAUSED'.",
                            selected.expiries.front(), graph::cypher_name(database)));
  }
  if (form != UndoForm::kCommit) return;
  const int64_t tx = call.arguments[0].as_integer();
  throw_error(ErrorCode::kArgument,
              fmt::format("Commit {} changed only indexes, constraints or schemas, which an undo leaves alone: create "
                          "or drop them by their own commands. The database AT {} shows them as they were.",
                          tx, tx - 1));
}

}  // namespace

graph::CatalogData::StoredStatements after_triggers_of(const graph::GraphView& view) {
  graph::CatalogData::StoredStatements triggers = view.catalog_data().stored_statements();
  std::erase_if(triggers, [](const graph::StoredStatementPtr& stored) {
    return stored->occasion != graph::StoredStatement::Occasion::kAfterCommit ||
           stored->state == graph::StoredStatement::State::kStopped;
  });
  return triggers;
}

UndoRequest undo_request(const ProcedureCall& call, UndoForm form) {
  const graph::GraphView& view = whole_graph(call);
  const graph::DatabaseRecord database = graph::database_of(view.unrecorded()).value_or(graph::DatabaseRecord());
  const graph::HistoryState window = graph::readable_history(view, history_time_us(call));
  UndoRequest request{.on_conflict = conflict_option(call.arguments[1]),
                      .after_triggers = triggers_option(call.arguments[1])};
  CommitSelection selection = selection_of(call, form, window);
  // What the undo of an expiry brings back would expire again at once.
  if (graph::expiry_runs(view.unrecorded()))
    leave_out(graph::is_expiry_author, CommitSelection::Match::kExpiry, &selection);
  if (request.after_triggers == AfterTriggers::kFire && !selection.tx_ids && !after_triggers_of(view).empty())
    leave_out(graph::is_trigger_author, CommitSelection::Match::kTrigger, &selection);

  const Sum128 hash = hash_of_selection(view, call.arguments[0]);
  uint64_t fixed_ms = end_receipt_time_ms(call, database.options);
  if (!selection.statement && !selection.tx_ids) {
    const auto id = std::bit_cast<graph::ReceiptId>(hash);
    if (const auto stored = graph::ReceiptReader(view.reader(), view.meta()).find(id)) {
      selection.fixed_end = ByteReader(stored->content).varint();
      fixed_ms = stored->time_ms;
    } else {
      ByteWriter(&request.end_receipt.emplace(id, fixed_ms).content).varint(window.last_tx);
    }
  }
  request.selected = unwrap(graph::select_commits(view.reader(), window, selection));
  refuse_commits_of_firing_triggers(request.selected);
  refuse_empty_selection(call, form, request.selected, database.name);
  fixed_ms += database.options.expiry.idempotency_window_ms.value_or(graph::ExpiryOptions::kUsualWindowMs);
  request.hold = {hash.low | 1, request.selected.start, 1000 * fixed_ms};
  return request;
}

std::string undo_procedure_name(UndoForm form) {
  return form == UndoForm::kCommit ? "db.undo" : form == UndoForm::kStatement ? "db.undo.statement" : "db.undo.commits";
}

std::vector<ProcedureInput> undo_inputs(UndoForm form) {
  if (form != UndoForm::kSelection)
    return {{"txId", "INTEGER", {}}, {"options", "MAP", Value::map({}), {"afterTriggers"}}};
  return {{"selection", "MAP", {}, {"after", "until", "user", "metadata", "statement", "txIds"}},
          {"options", "MAP", Value::map({}), {"onConflict", "afterTriggers"}}};
}

}  // namespace graft::cypher
