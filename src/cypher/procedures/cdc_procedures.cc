// Change streams: Neo4j's db.cdc.*, and db.cdc.wait.

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "cypher/procedures/builtin.h"
#include "cypher/procedures/history_time.h"
#include "cypher/runtime/query_context.h"
#include "graph/history/change_stream.h"
#include "graph/history/event_values.h"

namespace graft::cypher {
namespace {

using graph::Value;

// Change streams ignore read privileges, so only administrators may query them.
const graph::GraphView& captured_graph(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view().everything();
  const graph::DatabaseRecord database = graph::database_of(view).value_or(graph::DatabaseRecord());
  if (graph::history_options(database.options).capture != graph::Enrichment::kOff) return view;
  throw_error(ErrorCode::kChangeCaptureDisabled,
              fmt::format("Change data capture is not enabled for the database '{0}': ALTER DATABASE `{0}` SET OPTION "
                          "txLogEnrichment 'FULL' (or 'DIFF') enables it.",
                          database.name));
}

std::vector<graph::Selector> parse_selectors(const Value& list, const graph::GraphView& view) {
  std::vector<graph::Selector> selectors;
  for (const Value& map : list.items()) {
    QueryContext::tick();
    selectors.push_back(unwrap(graph::Selector::parse(map, view)));
  }
  return selectors;
}

class ChangeRows final : public ProcedureRows {
 public:
  ChangeRows(const ProcedureCall& call, std::string_view from)
      : view_(captured_graph(call)),
        database_(call.query.options().database),
        stream_(view_,
                from.empty() ? graph::current_cursor(view_)
                             : unwrap(graph::parse_cursor(from, view_, history_time_us(call))),
                parse_selectors(call.arguments[1], view_)) {}

  bool has_next() {
    if (!ahead_) ahead_ = unwrap(stream_.next());
    return ahead_;
  }

  bool next(Row* row) override {
    if (!has_next()) return false;
    ahead_ = false;
    const graph::StreamCursor cursor = stream_.cursor();
    if (std::exchange(described_, cursor.tx) != cursor.tx) metadata_ = metadata(cursor.time_us);
    *row = {Value::string(cursor.text()), Value::integer(static_cast<int64_t>(cursor.tx)),
            Value::integer(static_cast<int64_t>(stream_.seq())), metadata_,
            graph::event_value(view_, stream_.event(), stream_.mode())};
    return true;
  }

 private:
  Value metadata(uint64_t time_us) const {
    const graph::CommitAuthor& author = stream_.origin().author;
    const auto address = [](const std::string& text) { return text.empty() ? Value() : Value::string(text); };
    return Value::map({{"executingUser", Value::string(author.user)},
                       {"authenticatedUser", Value::string(author.authenticated_user())},
                       {"captureMode", Value::string(stream_.mode() == graph::Enrichment::kFull ? "FULL" : "DIFF")},
                       {"connectionType", Value::string("bolt")},
                       {"connectionClient", address(author.client)},
                       {"connectionServer", address(author.server)},
                       {"serverId", Value::string(std::to_string(stream_.origin().member))},
                       {"databaseName", Value::string(database_)},
                       {"txStartTime", graph::time_value(author.start_us)},
                       {"txCommitTime", graph::time_value(time_us)},
                       {"txMetadata", graph::metadata_value(author)}});
  }

  const graph::GraphView view_;  // a copy, since CALL { } IN TRANSACTIONS moves on to other versions
  const std::string database_;
  graph::ChangeStream stream_;
  bool ahead_ = false;  // the stream stands on an event that has not been returned
  graph::TxId described_ = 0;
  Value metadata_;
};

// A statement reads one version, so the server runs it again on a later one: see ChangeWait.
std::unique_ptr<ProcedureRows> wait_for_changes(const ProcedureCall& call) {
  constexpr double kLongestSeconds = 86'400;
  const double seconds = call.arguments[2].as_float();
  if (std::isnan(seconds) || seconds < 0) throw_error(ErrorCode::kArgument, "db.cdc.wait: seconds must be 0 or more.");
  ChangeWait nowhere{.may_wait = false};
  ChangeWait& wait = call.query.options().change_wait != nullptr ? *call.query.options().change_wait : nowhere;
  const graph::GraphView& view = captured_graph(call);
  const graph::StreamCursor current = graph::current_cursor(view);
  // A statement that takes its cursor from db.cdc.current() gets a newer cursor in each run, but must keep waiting from
  // the first run's cursor.
  std::vector<Value> asked = call.arguments;
  if (asked[0].as_string() == current.text()) asked[0] = Value::string("");
  std::string& from = wait.cursors[graph::to_text(Value::list(asked))];
  auto rows = std::make_unique<ChangeRows>(call, from.empty() ? call.arguments[0].as_string() : from);
  if (rows->has_next()) return rows;
  const env::Duration now = call.query.monotonic(), limit = call.query.options().timeout;
  if (!wait.deadline) {
    call.query.refuse_briefly();  // the time limit of a brief run is not the statement's
    using Seconds = std::chrono::duration<double>;
    const auto time = std::chrono::duration_cast<env::Duration>(Seconds(std::min(seconds, kLongestSeconds)));
    wait.deadline = now + (limit > env::Duration(0) ? std::min(time, limit) : time);
  }
  if (now >= *wait.deadline) return rows;
  if (!wait.may_wait) {
    throw_error(ErrorCode::kProcedureCallFailed,
                "db.cdc.wait cannot wait here, only in the first statement of a transaction, if that reads the present "
                "and has returned no row yet. Use db.cdc.query.");
  }
  from = current.text();
  wait.seen = {current.tx, view.system_sum()};
  return rows;
}

std::unique_ptr<ProcedureRows> id_row(const std::string& id) { return make_rows({{Value::string(id)}}); }

}  // namespace

void add_cdc_procedures(ProcedureRegistry& registry) {
  constexpr Effects kFollows = {Effect::kReadsGraph, Effect::kFollowsChanges};
  registry.add_reading(
      "db.cdc.current", {}, {{"id", "STRING"}}, "The change identifier of the last commit that this transaction sees.",
      [](const ProcedureCall& call) { return id_row(graph::current_cursor(captured_graph(call)).text()); }, kFollows);
  registry.add_reading(
      "db.cdc.earliest", {}, {{"id", "STRING"}},
      "The change identifier from which db.cdc.query returns all changes that are still kept.",
      [](const ProcedureCall& call) { return id_row(graph::earliest_id(captured_graph(call), history_time_us(call))); },
      kFollows);
  ProcedureInfo query{
      .name = "db.cdc.query",
      .inputs = {{"from", "STRING", Value::string("")}, {"selectors", "LIST<MAP>", Value::list({})}},
      .outputs = {{"id", "STRING"}, {"txId", "INTEGER"}, {"seq", "INTEGER"}, {"metadata", "MAP"}, {"event", "MAP"}},
      .effects = kFollows,
      .admin = true,
      .description = "The changes after a change identifier that match any of the selectors, in order.",
      .call = [](const ProcedureCall& call) {
        return std::make_unique<ChangeRows>(call, call.arguments[0].as_string());
      }};
  registry.add(query);
  query.name = "db.cdc.wait";
  query.inputs.push_back({"seconds", "FLOAT", Value::floating(30)});
  query.description = "Like db.cdc.query, but waits for a matching change. No rows if none comes in time.";
  query.call = wait_for_changes;
  registry.add(std::move(query));
}

}  // namespace graft::cypher
