// db.snapshot.*: named states of a database (docs/develop/copies.md).

#include <algorithm>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/user_text.h"
#include "base/utf8.h"
#include "cypher/access/database_editor.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/database_options.h"
#include "cypher/procedures/warnings.h"
#include "graph/history/event_values.h"
#include "graph/history/history_table.h"
#include "graph/write/databases/kept_changes.h"

namespace graft::cypher {
namespace {

using graph::KeptGraph;
using graph::Value;

constexpr size_t kLongestSnapshotName = 63;

// A snapshot's name follows the @ in a database name, so it must not look like a txId, a datetime or a duration.
bool is_snapshot_name(std::string_view name) {
  const auto allowed = [](char c) { return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_'; };
  if (name.empty() || name.size() > kLongestSnapshotName || !absl::ascii_isalpha(name[0])) return false;
  const std::string_view amount = name.substr(name.starts_with("PT") ? 2 : 1);
  const bool is_duration = name[0] == 'P' && (amount.empty() || !absl::ascii_isalpha(amount[0]));
  return !is_duration && std::ranges::all_of(name, allowed);
}

std::string snapshot_name(const ProcedureCall& call) {
  const Value& name = call.arguments[0];
  if (!name.is_null() && is_snapshot_name(name.as_string())) return std::string(name.as_string());
  throw_error(
      ErrorCode::kArgument,
      fmt::format("The name of a snapshot has 1 to {} ASCII letters, digits, '.', '-' and '_'. It begins with a "
                  "letter, and not like a duration such as P1D.",
                  kLongestSnapshotName));
}

// The database, if the call may change its snapshots.
graph::DatabaseRecord snapshot_owner(const ProcedureCall& call, std::string_view procedure) {
  // A snapshot can be copied or restored, which would expose data that the user's read privileges hide.
  if (call.query.view().access() != nullptr)
    throw_error(ErrorCode::kForbidden, fmt::format("{} needs the right to read the whole graph.", procedure));
  const std::optional<graph::DatabaseRecord> database =
      graph::database_by_number(call.query.view(), call.query.view().database());
  if (!database) throw_error(graph::dropped_database());
  return *database;
}

KeptGraph known_snapshot(const ProcedureCall& call, const graph::DatabaseRecord& database) {
  const std::string name = snapshot_name(call);
  if (std::optional<KeptGraph> found = graph::find_snapshot(call.query.view(), database.number, name)) return *found;
  throw_error(ErrorCode::kArgument,
              fmt::format("The database '{}' has no snapshot '{}': CALL db.snapshot.list() shows those that it has.",
                          database.name, name));
}

void require_first_change(const ProcedureCall& call, std::string_view procedure) {
  if (!writer_of(call).has_changed_graph()) return;
  throw_error(
      ErrorCode::kProcedureCallFailed,
      fmt::format("{} must come before any change of the graph in its transaction: commit those first.", procedure));
}

// Returns 0 if the snapshot is kept for ever.
uint64_t snapshot_keep_ms(const Value& options) {
  uint64_t keep_ms = 0;
  if (options.is_null()) return keep_ms;
  for (const auto& [key, value] : options.as_map()) {
    if (key != "keep")
      throw_error(ErrorCode::kArgument, fmt::format("There is no option '{}': use keep.", abbreviated(key, 80)));
    if (value.is_null()) continue;
    constexpr uint64_t kLongestMs = uint64_t{36'500} * 86'400'000;
    keep_ms = duration_option_ms(value).value_or(0);
    if (keep_ms == 0 || keep_ms > kLongestMs)
      throw_error(ErrorCode::kArgument,
                  "The option keep must be a duration of at most 100 years, such as '12h' or '7d'.");
  }
  return keep_ms;
}

Value snapshot_time(uint64_t ms) { return ms == 0 ? Value() : graph::time_value(ms * 1000); }
Value snapshot_number(uint64_t n) { return Value::integer(static_cast<int64_t>(n)); }

Row snapshot_row(const KeptGraph& snapshot) {
  return {Value::string(snapshot.name), snapshot_number(snapshot.tx), snapshot_time(snapshot.made_ms),
          snapshot_time(snapshot.expires_ms)};
}

std::unique_ptr<ProcedureRows> create_snapshot(const ProcedureCall& call) {
  require_privilege(call.query, graph::PrivilegeAction::kCreateDatabase, "CREATE DATABASE");
  const graph::DatabaseRecord database = snapshot_owner(call, "db.snapshot.create");
  const std::string name = snapshot_name(call);
  const uint64_t keep_ms = snapshot_keep_ms(call.arguments[1]);
  require_first_change(call, "db.snapshot.create");
  const graph::GraphView& view = call.query.view();
  if (graph::find_snapshot(view, database.number, name)) {
    throw_error(ErrorCode::kDatabaseExists,
                fmt::format("The database '{}' has a snapshot '{}' already: choose another name, or drop that one.",
                            database.name, name));
  }
  const uint64_t most = database.options.max_snapshots.value_or(graph::kUsualMaxSnapshots);
  if (graph::snapshots_of(view, database.number).size() >= most) {
    throw_error(
        ErrorCode::kDatabaseFull,
        fmt::format("The database '{0}' may have {1} snapshots. Drop one, or raise the limit with ALTER DATABASE "
                    "`{0}` SET OPTION maxSnapshots.",
                    database.name, most));
  }
  unwrap(graph::check_family_size(view, database.number));
  writer_of(call).read_whole_graph();  // the snapshot must hold the state that this transaction has seen

  graph::KeptChanges changes(writer_of(call));
  const graph::Dropping now = dropping_now(call.query);
  const KeptGraph snapshot{.kind = KeptGraph::Kind::kSnapshot,
                           .number = unwrap(changes.new_number()),
                           .owner = database.number,
                           .name = name,
                           .user = now.user,
                           .made_ms = now.time_ms,
                           .expires_ms = keep_ms == 0 ? 0 : now.time_ms + keep_ms,
                           .tx = graph::read_history_state(view.reader()).last_tx};
  changes.put(snapshot);
  changes.inherit_origin(database.number, snapshot.number);
  unwrap(writer_of(call).copy_graph(database.number, snapshot.number));
  warn_of_cut_backlogs(call.query, database.number, "The snapshot");
  return make_rows({snapshot_row(snapshot)});
}

std::unique_ptr<ProcedureRows> list_snapshots(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  const bool shows_sizes = view.access() == nullptr;
  std::vector<Row> rows;
  for (const KeptGraph& snapshot : graph::snapshots_of(view, view.database())) {
    call.query.refuse_briefly();
    call.query.check();
    Row& row = rows.emplace_back(snapshot_row(snapshot));
    const bool shows_user = call.caller.rights == nullptr || snapshot.user == call.caller.user ||
                            call.caller.rights->allows(graph::PrivilegeAction::kShowTransaction, snapshot.user);
    row.push_back(shows_user ? Value::string(snapshot.user) : Value());
    const storage::VersionRef root = view.version().in(snapshot.number);
    // A snapshot that this transaction has created holds the state at the transaction's start.
    const bool is_committed = graph::is_kept(graph::GraphView(view.version()), snapshot.number);
    const graph::Meta meta = graph::read_meta(root.reader_of(is_committed ? snapshot.number : snapshot.owner));
    for (const uint64_t size : {meta.node_count, meta.relationship_count, shows_sizes ? root.exclusive_bytes() : 0})
      row.push_back(shows_sizes ? snapshot_number(size) : Value());
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> drop_snapshot(const ProcedureCall& call) {
  require_privilege(call.query, graph::PrivilegeAction::kCreateDatabase, "CREATE DATABASE");
  graph::KeptChanges(writer_of(call)).purge(known_snapshot(call, snapshot_owner(call, "db.snapshot.drop")));
  return make_rows({});
}

std::unique_ptr<ProcedureRows> restore_in_place(const ProcedureCall& call) {
  if (call.caller.rights != nullptr) unwrap(call.caller.rights->check_history());
  const KeptGraph snapshot = known_snapshot(call, snapshot_owner(call, "db.snapshot.restore"));
  require_first_change(call, "db.snapshot.restore");
  const auto definitions = call.query.view().catalog_data().stored_statements();
  unwrap(graph::restore_snapshot(writer_of(call), snapshot, dropping_now(call.query)));
  warn_of_lost_definitions(call.query, definitions);
  warn_of_cut_backlogs(call.query, snapshot.owner, kReplacedGraph);
  return make_rows({snapshot_row(snapshot)});
}

}  // namespace

void add_snapshot_procedures(ProcedureRegistry& registry) {
  const ProcedureInput name{"name", "STRING", {}};
  std::vector<ProcedureOutput> outputs = {
      {"name", "STRING"}, {"txId", "INTEGER"}, {"createdAt", "ZONED DATETIME"}, {"expiresAt", "ZONED DATETIME?"}};
  registry.add({.name = "db.snapshot.create",
                .inputs = {name, {"options", "MAP", Value::map({})}},
                .outputs = outputs,
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kChangesDatabases},
                .description = "Keeps the present state under a name, at once; with the option keep, for that long.",
                .call = create_snapshot});
  registry.add({.name = "db.snapshot.drop",
                .inputs = {name},
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kChangesDatabases, Effect::kFreesSpace},
                .description = "Drops a snapshot, and frees what only it holds.",
                .call = drop_snapshot});
  registry.add({.name = "db.snapshot.restore",
                .inputs = {name},
                .outputs = outputs,
                .mode = ProcedureMode::kSchema,
                .effects = {Effect::kReadsGraph, Effect::kChangesDatabases},
                .description = "Puts a snapshot in the place of the present state, which becomes a dropped database.",
                .call = restore_in_place});
  outputs.insert(
      outputs.end(),
      {{"createdBy", "STRING?"}, {"nodes", "INTEGER?"}, {"relationships", "INTEGER?"}, {"bytes", "INTEGER?"}});
  registry.add_reading("db.snapshot.list", {}, std::move(outputs),
                       "The snapshots, oldest first, with the bytes that only each holds.", list_snapshots);
}

}  // namespace graft::cypher
