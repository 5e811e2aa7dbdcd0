// SHOW DATABASES and SHOW ALIASES.

#include <algorithm>
#include <ranges>

#include "cypher/access/access_editor.h"
#include "cypher/executor/commands/show_rows.h"
#include "cypher/functions/graph_names.h"
#include "cypher/procedures/database_options.h"
#include "graph/access/kept_graphs.h"
#include "graph/history/history_table.h"
#include "graph/read/stored_size.h"

namespace graft::cypher {

using graph::DatabaseRecord;
using graph::List;
using graph::Map;
using graph::Value;

namespace {

Value database_time(uint64_t ms) {
  if (ms == 0) return {};
  return Value::date_time({static_cast<int64_t>(ms / 1000), static_cast<int32_t>(ms % 1000) * 1'000'000, 0, ""});
}

Map database_row(QueryContext& context, const DatabaseRecord& database, List aliases, bool home) {
  const graph::GraphView& view = context.view();
  const graph::TxId last_tx = graph::read_history_state(view.version().reader_of(database.number)).last_tx;
  const bool system = database.name == graph::kSystemDatabase;
  const Value status = Value::string(database.stopped ? "offline" : "online");
  return {
      {"name", Value::string(database.name)},
      {"type", Value::string(system               ? "system"
                             : database.composite ? "composite"
                                                  : "standard")},
      {"aliases", Value::list(std::move(aliases))},
      {"access", Value::string(database.read_only ? "read-only" : "read-write")},
      {"databaseID", system ? Value() : Value::string(std::to_string(database.number))},
      {"address", Value::string("")},
      {"role", Value::string("primary")},
      {"writer", Value::boolean(!database.read_only && !database.stopped)},
      {"requestedStatus", status},
      {"currentStatus", database.copying ? Value::string("store copying") : status},
      {"lastCommittedTxn", system ? Value() : Value::integer(static_cast<int64_t>(last_tx))},
      {"statusMessage", Value::string("")},
      {"default", Value::boolean(database.name == graph::kDefaultDatabase)},
      {"home", Value::boolean(home)},
      {"creationTime", database_time(database.created_ms)},
      {"lastStartTime", database_time(database.started_ms)},
      {"lastStopTime", database_time(database.stopped_ms)},
      {"constituents", database.composite ? accessible_graphs(context, database.name) : Value::list({})},
      {"defaultLanguage", Value::string(database.options.cypher25 ? "CYPHER 25" : "CYPHER 5")},
      {"options", shown_database_options(database.options)},
  };
}

void add_usage(QueryContext& context, graph::DatabaseNo database, bool with_sizes, Map* row) {
  const auto add = [&](const char* column, uint64_t number) {
    row->emplace_back(column, Value::integer(static_cast<int64_t>(number)));
  };
  if (ServerInformation* server = context.options().server) {
    const ServerInformation::Usage usage = server->usage(database);
    add("usedMemory", usage.memory_bytes);
    add("currentTransactions", usage.transactions);
  }
  if (!with_sizes) return;
  const storage::PageReader pages = context.view().version().reader_of(database);
  uint64_t all = 0, of_graph = 0;
  for (const storage::TableId table : pages.tables()) {
    context.check();
    storage::CountBudget unlimited;
    const storage::TreeSize size = storage::table_size(pages, table, &unlimited);
    all += size.disk_bytes;
    if (graph::is_graph_table(table)) of_graph += size.data_bytes;
  }
  add("currentSize", of_graph + graph::catalog_bytes(pages));
  add("sizeOnDisk", all);
}

// With `system`.
std::vector<DatabaseRecord> databases_named(const graph::GraphView& view, const std::vector<std::string>& names) {
  std::vector<DatabaseRecord> databases;
  if (names.empty()) databases = graph::all_databases(view);
  else if (auto found = graph::find_database(view, names.front())) databases.push_back(std::move(*found));
  if (names.empty() || graph::is_system_database(names.front()))
    databases.push_back({.name = std::string(graph::kSystemDatabase)});
  std::ranges::sort(databases, {}, &DatabaseRecord::name);
  return databases;
}

}  // namespace

std::vector<Map> show_databases(QueryContext& context, const ShowCommand& command, std::vector<std::string> names,
                                bool with_sizes) {
  context.refuse_briefly();  // there may be many
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  const std::string home = rights == nullptr ? std::string(graph::kDefaultDatabase) : rights->home_database();
  if (command.home_database) names = {home};
  if (command.default_database) names = {std::string(graph::kDefaultDatabase)};
  std::map<std::string, List> aliases;
  for (const auto& [alias, target] : graph::all_aliases(context.view())) {
    const bool built_in = alias == graph::kDefaultAlias && target == graph::kDefaultDatabase;
    if (!built_in) aliases[target].push_back(Value::string(alias));
  }
  std::vector<Map> rows;
  for (const DatabaseRecord& database : databases_named(context.view(), names)) {
    context.tick();
    const bool system = database.name == graph::kSystemDatabase;
    if (rights != nullptr && !system && !rights->may_know_of(database.name)) continue;
    rows.push_back(database_row(context, database, aliases[database.name], database.name == home));
    if (!system) add_usage(context, database.number, with_sizes, &rows.back());
  }
  return rows;
}

// Newest first.
std::vector<Map> show_dropped_databases(QueryContext& context, const std::vector<std::string>& names, bool with_bytes) {
  context.refuse_briefly();
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  if (rights != nullptr && !rights->is_administrator()) refuse_command("SHOW DROPPED DATABASES");
  const graph::GraphView& view = context.view();
  const std::vector<graph::KeptGraph> all = names.empty() ? graph::all_kept(view, graph::KeptGraph::Kind::kDropped)
                                                          : graph::dropped_databases(view, names.front());
  const auto number = [](uint64_t n) { return Value::integer(static_cast<int64_t>(n)); };
  std::vector<Map> rows;
  for (const graph::KeptGraph& dropped : std::views::reverse(all)) {
    context.check();
    const storage::VersionRef root = view.version().in(dropped.number);
    const graph::Meta meta = graph::read_meta(root.reader());
    rows.push_back({{"name", Value::string(dropped.name)},
                    {"id", number(dropped.number)},
                    {"droppedAt", database_time(dropped.made_ms)},
                    {"droppedBy", Value::string(dropped.user)},
                    {"expiresAt", database_time(dropped.expires_ms)},
                    {"nodes", number(meta.node_count)},
                    {"relationships", number(meta.relationship_count)},
                    {"bytes", with_bytes ? number(root.exclusive_bytes()) : Value()}});
  }
  return rows;
}

std::vector<Map> show_aliases(QueryContext& context, const std::vector<std::string>& names) {
  context.refuse_briefly();
  require_privilege(context, graph::PrivilegeAction::kShowAlias, "SHOW ALIAS");
  std::vector<Map> rows;
  for (const auto& [alias, target] : graph::all_aliases(context.view())) {
    if (names.empty() || graph::alias_key(names.front()) == graph::alias_key(alias)) {
      const std::optional<DatabaseRecord> composite = graph::composite_around(context.view(), alias);
      rows.push_back({{"name", Value::string(alias)},
                      {"composite", composite ? Value::string(composite->name) : Value()},
                      {"database", Value::string(target)},
                      {"location", Value::string("local")},
                      {"properties", graph::alias_properties(context.view(), alias)}});
    }
  }
  return rows;
}

}  // namespace graft::cypher
