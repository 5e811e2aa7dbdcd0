#include "cypher/procedures/restore.h"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "cypher/access/database_editor.h"
#include "graph/write/transaction.h"

namespace graft::cypher {
namespace {

constexpr std::string_view kRestoringSuffix = ".restoring";

// The database that a restore under this name would replace.
std::optional<graph::DatabaseRecord> replaced_by_restore(const graph::GraphView& view, const std::string& name,
                                                         bool replace) {
  std::optional<graph::DatabaseRecord> database = graph::find_database(view, name);
  if (database && !replace) {
    throw_error(ErrorCode::kDatabaseExists,
                fmt::format("A database or alias with the name '{}' already exists.", name));
  }
  return database;
}

void put_restore_record(const ProcedureCall& call, const graph::DatabaseRecord& database) {
  call.query.writer().set_system_record(graph::database_key(database.name), graph::encode_database(database));
}

std::vector<std::vector<graph::Value>> begin_restore(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  require_database_format(call.query, "Restoring one database");
  const Result<std::string> name = stored_database_name(call.arguments[0].as_string());
  if (!name.ok()) throw_error(name.error().code, name.error().message);
  replaced_by_restore(view, *name, call.arguments[1].as_boolean());
  const std::string unfinished = *name + std::string(kRestoringSuffix);
  DatabaseEditor editor(call.query);
  if (const auto left = graph::find_database(view, unfinished); left && left->copying)
    editor.drop(unfinished, false, true);
  editor.create(unfinished, {});
  const graph::DatabaseNo number = graph::database_counts(view).last_number;
  put_restore_record(call, {.name = unfinished, .number = number, .copying = true});
  return {{graph::Value::integer(number)}};
}

// Unlike DROP DATABASE it leaves the privileges and aliases, which go by name.
void drop_replaced_database(const ProcedureCall& call, graph::DatabaseNo number) {
  graph::GraphTransaction& writer = call.query.writer();
  writer.set_system_record(graph::database_number_key(number), number == 0 ? graph::kDroppedRecord : "");
  graph::DatabaseCounts counts = graph::database_counts(call.query.view());
  --counts.databases;
  writer.set_system_record(graph::kDatabaseCountsKey, graph::encode_database_counts(counts));
}

std::vector<std::vector<graph::Value>> finish_restore(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  const graph::DatabaseNo number = restore_number(call.arguments[0]);
  if (const auto done = graph::database_by_number(view, number); done && !done->copying)
    return {{graph::Value::string(done->name)}};  // the client has not learnt the outcome of its last call
  const std::optional<graph::DatabaseRecord> unfinished = restore_in_progress(view, number);
  if (!unfinished) throw_error(restore_is_gone().code, restore_is_gone().message);
  graph::DatabaseRecord database{.name = unfinished->name.substr(0, unfinished->name.size() - kRestoringSuffix.size())};
  for (const auto& [key, value] : call.arguments[2].as_map()) set_database_option(key, value, &database.options);
  if (const auto before = replaced_by_restore(view, database.name, call.arguments[1].as_boolean())) {
    drop_replaced_database(call, before->number);
    database = *before;
  }
  database.number = number;
  database.copying = false;
  database.created_ms = static_cast<uint64_t>(call.query.options().clock->wall() / std::chrono::milliseconds(1));
  database.started_ms = database.created_ms;
  call.query.writer().set_system_record(graph::database_key(unfinished->name), "");
  put_restore_record(call, database);
  call.query.writer().set_system_record(graph::database_number_key(number), database.name);
  return {{graph::Value::string(database.name)}};
}

std::vector<std::vector<graph::Value>> cancel_restore(const ProcedureCall& call) {
  if (const auto unfinished = restore_in_progress(call.query.view(), restore_number(call.arguments[0])))
    DatabaseEditor(call.query).drop(unfinished->name, false, true);
  return {};
}

}  // namespace

// No database has the highest number.
graph::DatabaseNo restore_number(const graph::Value& id) {
  constexpr graph::DatabaseNo kNone = std::numeric_limits<graph::DatabaseNo>::max();
  const int64_t given = id.type() == graph::ValueType::kInteger ? id.as_integer() : -1;
  return given < 0 || given > int64_t{kNone} ? kNone : static_cast<graph::DatabaseNo>(given);
}

std::optional<graph::DatabaseRecord> restore_in_progress(const graph::GraphView& view, graph::DatabaseNo number) {
  std::optional<graph::DatabaseRecord> database = graph::database_by_number(view, number);
  if (database && database->copying && database->name.ends_with(kRestoringSuffix)) return database;
  return std::nullopt;
}

Error restore_is_gone() {
  return {ErrorCode::kDatabaseNotFound,
          "The unfinished database has been dropped, or another restore of the same name has begun."};
}

Result<std::string> stored_database_name(std::string_view name) {
  const bool only_neo4j = name.find_first_of(".-") != std::string_view::npos || name.find_first_of("0123456789") == 0;
  try {
    return only_neo4j ? checked_database_name(name) : checked_graph_name(name);
  } catch (const QueryError& error) {
    return Error{error.code, error.message};
  }
}

void add_restore_procedures(ProcedureRegistry& registry) {
  using Change = std::vector<std::vector<graph::Value>> (*)(const ProcedureCall&);
  const auto add = [&](std::string name, std::vector<ProcedureInput> inputs, std::vector<ProcedureOutput> outputs,
                       std::string description, Change change) {
    registry.add({.name = std::move(name),
                  .inputs = std::move(inputs),
                  .outputs = std::move(outputs),
                  .mode = ProcedureMode::kWrite,
                  .effects = {Effect::kChangesDatabases},
                  .admin = true,
                  .description = std::move(description),
                  .call = [change](const ProcedureCall& call) {
                    if (call.caller.rights != nullptr && !call.caller.rights->unlimited())
                      throw_error(ErrorCode::kForbidden, kRestoreForbidden);
                    if (std::ranges::any_of(call.arguments, &graph::Value::is_null))
                      throw_error(ErrorCode::kArgument, "The arguments of a restore must not be null.");
                    return make_rows(change(call));
                  }});
  };
  const ProcedureInput id{"id", "INTEGER", {}}, replace{"replace", "BOOLEAN", {}};
  add("dbms.graph.beginRestore", {{"name", "STRING", {}}, replace}, {{"id", "INTEGER"}},
      "For lgraph_backup: creates the database NAME.restoring, which refuses clients.", begin_restore);
  add("dbms.graph.finishRestore", {id, replace, {"options", "MAP", {}}}, {{"name", "STRING"}},
      "For lgraph_backup: gives a restored database its name, and opens it.", finish_restore);
  add("dbms.graph.cancelRestore", {id}, {}, "For lgraph_backup: drops an unfinished restore.", cancel_restore);
}

}  // namespace graft::cypher
