#include "cypher/procedures/restore.h"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "cypher/access/database_editor.h"
#include "graph/write/databases/database_changes.h"

namespace graft::cypher {
namespace {

using graph::kRestoringSuffix;

void check_may_replace(const ProcedureCall& call, const std::string& name) {
  if (!call.arguments[1].as_boolean()) {
    throw_error(ErrorCode::kDatabaseExists,
                fmt::format("A database or alias with the name '{}' already exists.", name));
  }
  require_privilege(call.query, graph::PrivilegeAction::kDropDatabase, "DROP DATABASE");
}

void check_may_fill(const ProcedureCall& call, const std::string& name) {
  require_privilege(call.query, graph::PrivilegeAction::kCreateDatabase, "CREATE DATABASE");
  if (call.caller.rights != nullptr && call.caller.rights->is_denied_writes_in(name)) {
    throw_error(ErrorCode::kForbidden,
                fmt::format("A restore needs a user who is denied no write in the database '{}'.", name));
  }
}

std::vector<std::vector<graph::Value>> begin_restore(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  const Result<std::string> name = stored_database_name(call.arguments[0].as_string());
  if (!name.ok()) throw_error(name.error().code, name.error().message);
  const std::optional<graph::DatabaseRecord> replaced = graph::find_database(view, *name);
  if (replaced) check_may_replace(call, *name);
  const std::string& own_name = replaced ? replaced->name : *name;  // an alias may move before the end
  check_may_fill(call, own_name);
  const std::string unfinished = own_name + std::string(kRestoringSuffix);
  if (const auto left = graph::find_database(view, unfinished); left && restore_in_progress(view, left->number))
    graph::erase_unfinished_database(call.query.writer(), *left);
  return {{graph::Value::integer(DatabaseEditor(call.query).create_unfinished(unfinished, {}))}};
}

graph::Origin restored_origin(const graph::Value& names) {
  graph::Origin origin;
  for (const graph::Value& name : names.items()) {
    QueryContext::tick();
    if (name.type() != graph::ValueType::kString)
      throw_error(ErrorCode::kArgument, "The lineage of a restore is a list of database names.");
    origin.lineage.add(name.as_string());
  }
  return origin;
}

std::vector<std::vector<graph::Value>> finish_restore(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  const graph::DatabaseNo number = restore_number(call.arguments[0]);
  if (const auto done = graph::database_by_number(view, number); done && !done->copying)
    return {{graph::Value::string(done->name)}};  // the client has not learnt the outcome of its last call
  const std::optional<graph::DatabaseRecord> unfinished = restore_in_progress(view, number);
  if (!unfinished) throw_error(restore_is_gone().code, restore_is_gone().message);
  graph::DatabaseRecord database = *unfinished;
  database.name.resize(database.name.size() - kRestoringSuffix.size());
  for (const auto& [key, value] : call.arguments[2].as_map())
    set_database_option(call.query, key, value, &database.options);
  const auto replaced = graph::database_to_replace(view, *unfinished, database.name);
  if (!replaced.ok()) throw_error(replaced.error().code, replaced.error().message);
  if (replaced->has_value()) {
    check_may_replace(call, database.name);
    database = **replaced;
  }
  check_may_fill(call, database.name);
  database.created_ms = static_cast<uint64_t>(call.query.options().clock->wall() / std::chrono::milliseconds(1));
  database.started_ms = database.created_ms;
  const graph::GraphView content(view.version().in(number));
  const graph::Origin origin = restored_origin(call.arguments[3]);
  graph::KeptChanges(call.query.writer())
      .put_origin(number, graph::holds_no_values(content) ? graph::fresh_origin(view) : origin);
  // The tool calls dbms.graph.inheritDenials in the same transaction.
  const auto description = graph::DatabaseDescription::of_copy(content, database.options, {}, "");
  unwrap(graph::finish_database(call.query.writer(), *unfinished, database, description, content,
                                dropping_now(call.query)));
  return {{graph::Value::string(database.name)}};
}

std::vector<std::vector<graph::Value>> cancel_restore(const ProcedureCall& call) {
  if (const auto unfinished = restore_in_progress(call.query.view(), restore_number(call.arguments[0])))
    graph::erase_unfinished_database(call.query.writer(), *unfinished);
  return {};
}

std::unique_ptr<ProcedureRows> inherit_given_denials(const ProcedureCall& call) {
  require_privilege(call.query, graph::PrivilegeAction::kAssignPrivilege, "DENY");
  const graph::GraphView& view = call.query.view();
  const std::string name(call.arguments[1].as_string());
  const std::optional<graph::DatabaseRecord> target =
      name.empty() ? graph::database_by_number(view, call.caller.database) : graph::find_database(view, name);
  if (!target) throw_error(graph::no_such_database(name));
  unwrap(graph::check_complete(*target));
  graph::DatabaseDescription description(target->options, nullptr, {}, std::string(call.arguments[2].as_string()));
  if (!description.set_denials_from_text(call.arguments[0].as_string()))
    throw_error(ErrorCode::kArgument, "The denials are not as Graft's tools write them.");
  graph::Denials& denials = description.denials;
  for (const graph::Denial& denial : std::exchange(denials, {})) {
    for (const std::string& role : graph::possible_names_of_role(view, denial.role))
      denials.push_back({role, denial.privilege});
  }
  if (!description.source.empty()) {
    denials.append_range(graph::denials_for_copy(view, description.source));
    denials.append_range(graph::denials_for_copy_of_dropped(view, description.source));
  }
  unwrap(graph::open_database(call.query.writer(), *target, description));
  return make_rows({});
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
    return error.error();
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
                    if (call.caller.rights != nullptr && !call.caller.rights->may_read_everything())
                      throw_error(ErrorCode::kForbidden, kRestoreForbidden);
                    if (std::ranges::any_of(call.arguments, &graph::Value::is_null))
                      throw_error(ErrorCode::kArgument, "The arguments of a restore must not be null.");
                    return make_rows(change(call));
                  }});
  };
  const ProcedureInput id{"id", "INTEGER", {}}, replace{"replace", "BOOLEAN", {}};
  const ProcedureInput lineage{"lineage", "LIST<STRING>",
                               graph::Value::list({graph::Value::string(std::string(graph::Lineage::kAny))})};
  add("dbms.graph.beginRestore", {{"name", "STRING", {}}, replace}, {{"id", "INTEGER"}},
      "For lgraph_backup: creates the database NAME.restoring, which refuses clients.", begin_restore);
  add("dbms.graph.finishRestore", {id, replace, {"options", "MAP", {}}, lineage}, {{"name", "STRING"}},
      "For lgraph_backup: gives a restored database its name, and opens it.", finish_restore);
  add("dbms.graph.cancelRestore", {id}, {}, "For lgraph_backup: drops an unfinished restore.", cancel_restore);
  const graph::Value none = graph::Value::string("");
  registry.add({.name = "dbms.graph.inheritDenials",
                .inputs = {{"denials", "STRING", {}}, {"database", "STRING", none}, {"source", "STRING", none}},
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kChangesUsers},
                .admin = true,
                .description = "For lgraph_backup and lgraph_import: lets a database, by default the session's, hide "
                               "what its source hid, and what the database `source` hides now.",
                .call = inherit_given_denials});
}

}  // namespace graft::cypher
