#include "cypher/procedures/history_selection.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "base/codec.h"
#include "base/utf8.h"
#include "cypher/functions/moment_text.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_time.h"
#include "graph/history/event_values.h"
#include "graph/history/moment.h"
#include "graph/history/time_limit.h"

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

// A copy of the database has its receipts, but other commits, so the id includes the database.
graph::ReceiptId end_receipt_id(const graph::GraphView& view, const Value& selection) {
  std::string bytes = fmt::format("undo in database {}", view.database());
  encode_canonically(selection, &bytes);
  return std::bit_cast<graph::ReceiptId>(hash128(bytes));
}

// A receipt expires one idempotencyWindow after its time. That time is set ahead, so that the receipt outlasts the
// records that the undo protects.
uint64_t end_receipt_time_ms(const ProcedureCall& call) {
  constexpr uint64_t kLongestSeconds = uint64_t{100} * 365 * 86'400;
  const graph::DatabaseRecord database =
      graph::database_of(call.query.view().unrecorded()).value_or(graph::DatabaseRecord());
  return history_time_us(call) / 1000 +
         2 * std::min(graph::history_options(database.options).keep_seconds, kLongestSeconds) * 1000;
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

}  // namespace

UndoRequest request_for_commits(const ProcedureCall& call) {
  const graph::GraphView& view = whole_graph(call);
  const graph::HistoryState window = graph::readable_history(view, history_time_us(call));
  UndoRequest request;
  request.on_conflict = conflict_option(call.arguments[1]);
  CommitSelection selection = parse_selection(call, window);
  if (!selection.statement && !selection.tx_ids) {
    const graph::ReceiptId id = end_receipt_id(view, call.arguments[0]);
    if (const auto stored = graph::ReceiptReader(view.reader(), view.meta()).find(id)) {
      selection.fixed_end = ByteReader(stored->content).varint();
    } else {
      ByteWriter(&request.end_receipt.emplace(id, end_receipt_time_ms(call)).content).varint(window.last_tx);
    }
  }
  request.selected = unwrap(graph::select_commits(view.reader(), window, selection));
  return request;
}

UndoRequest request_for_statement(const ProcedureCall& call) {
  const graph::GraphView& view = whole_graph(call);
  CommitSelection selection;
  selection.statement = static_cast<graph::TxId>(call.arguments[0].as_integer());
  UndoRequest request;
  request.selected =
      unwrap(graph::select_commits(view.reader(), graph::readable_history(view, history_time_us(call)), selection));
  return request;
}

std::vector<ProcedureInput> selection_inputs() {
  return {{"selection", "MAP", {}, {"after", "until", "user", "metadata", "statement", "txIds"}},
          {"options", "MAP", Value::map({}), {"onConflict"}}};
}

}  // namespace graft::cypher
