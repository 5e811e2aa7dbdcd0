#include "apoc/stored/definitions.h"

#include "cypher/query.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/access/access_records.h"
#include "graph/access/access_rights.h"
#include "graph/access/database_records.h"
#include "graph/access/owner.h"

namespace graft::cypher::apoc {
namespace {

constexpr size_t kMaxStoredNameBytes = 255;

std::string_view listed_state(const graph::GraphView& view, const StoredStatement& statement,
                              const graph::StoredProgress& progress) {
  if (statement.state == StoredStatement::State::kStopped) return "stopped";
  if (statement.state == StoredStatement::State::kCrashed) return "crashed";
  if (progress.done) return progress.error.empty() ? "done" : "failed";
  if (statement.runs_in_background() && !graph::is_scheduled(view, statement, progress)) return "paused";
  return progress.error.empty() ? "active" : "failing";
}

}  // namespace

ProcedureFunction in_named_database(size_t input, ProcedureFunction body) {
  return [input, body = std::move(body)](const ProcedureCall& call) {
    const std::string name(call.arguments[input].as_string());
    const std::optional<graph::DatabaseRecord> named = graph::find_database(call.query.view().unrecorded(), name);
    if (!named || named->number != call.query.view().database()) {
      throw_error(ErrorCode::kArgument, "The statement does not run in the database '" + name +
                                            "'. Give the name as a literal or a parameter, in a statement of its own.");
    }
    Row arguments = call.arguments;
    arguments.erase(arguments.begin() + static_cast<ptrdiff_t>(input));
    return body({call.caller, call.query, std::move(arguments)});
  };
}

bool administers_database(const ProcedureCall& call) {
  return call.caller.rights == nullptr || call.caller.rights->administers_database();
}

void require_database_administrator(const ProcedureCall& call) {
  if (administers_database(call)) return;
  throw_error(ErrorCode::kForbidden,
              "This call needs the role admin or ALL DATABASE PRIVILEGES on the database, which " +
                  call.caller.rights->description() + " lacks.");
}

StoredStatement new_definition(const ProcedureCall& call, StoredStatement::Kind kind, std::string_view name,
                               std::string_view text) {
  if (name.empty() || name.size() > kMaxStoredNameBytes)
    throw_error(ErrorCode::kArgument, "The name must have between 1 and 255 bytes.");
  const graph::AccessRights* rights = call.caller.rights;
  const bool runs_as_owner = kind == StoredStatement::Kind::kTrigger || kind == StoredStatement::Kind::kJob;
  if (runs_as_owner && rights != nullptr && rights->is_external()) {
    throw_error(ErrorCode::kForbidden,
                "A trigger or job runs with its owner's rights, and the rights of a user from an identity provider "
                "end with the token. Log in as a user that CREATE USER has made.");
  }
  return {.kind = kind,
          .name = std::string(name),
          .text = std::string(text),
          .owner_identity = graph::Owner::of(rights, call.caller.user).identity,
          .owner_name = call.caller.user};
}

std::shared_ptr<const PreparedQuery> prepare_stored_text(const ProcedureCall& call, const std::string& text) {
  NestedStatements* engine = call.query.options().nested;
  if (engine == nullptr) throw_error(ErrorCode::kSemantic, "A statement cannot be stored here");
  std::shared_ptr<const PreparedQuery> query = engine->prepare_nested(call.query, text);
  if (query->effects().has(Effect::kHasParts)) {
    throw_error(ErrorCode::kArgument,
                "A job, a trigger or a named procedure can use only the present of its own database, so this statement "
                "could never run. Send a statement that reads other graphs from your application.");
  }
  return query;
}

std::vector<std::string> check_stored_text(const ProcedureCall& call, const std::string& text, QueryType allowed) {
  prepare_stored_text(call, text);
  return start_nested(call.query, text, {}, allowed)->columns();
}

bool does_the_same(const StoredStatement& a, const StoredStatement& b) {
  return a.text == b.text && a.occasion == b.occasion && a.interval_seconds == b.interval_seconds &&
         graph::JobOptions::of(a).schedule == graph::JobOptions::of(b).schedule &&
         graph::identical(Value::map(a.parameters), Value::map(b.parameters));
}

void activate(const ProcedureCall& call, StoredStatement* statement, graph::StoredProgress progress) {
  statement->state = StoredStatement::State::kActive;
  statement->revision = call.query.random();
  progress.incarnation = graph::database_incarnation(call.query.view());
  progress.error.clear();
  unwrap(writer_of(call).put_stored_statement(*statement));
  unwrap(graph::write_progress(writer_of(call), *statement, progress));
}

void change_owner(const ProcedureCall& call, StoredStatement statement) {
  require_database_administrator(call);
  const std::string user(call.arguments[1].as_string());
  const graph::AccessRights* caller = call.caller.rights;
  if (caller != nullptr && user != caller->user() && !caller->allows(graph::PrivilegeAction::kImpersonate, user)) {
    throw_error(ErrorCode::kForbidden, "The " + statement.title() + " would run with the rights of '" + user +
                                           "', so " + caller->description() +
                                           " needs the privilege IMPERSONATE for that user.");
  }
  const graph::AccessRights rights(call.query.view().everything(), user, call.query.options().database);
  if (rights.identity().empty())
    throw_error(ErrorCode::kArgument, "There is no user '" + user + "': name a user that CREATE USER has made.");
  if (const Status fit = graph::check_owner_may_run(statement, &rights); !fit.ok())
    throw_error(ErrorCode::kArgument, "The user '" + user + "' cannot be the owner. " + fit.error().message);
  statement.owner_identity = rights.identity();
  statement.owner_name = user;
  statement.revision = call.query.random();  // ends a run with the former owner's rights
  graph::StoredProgress progress = graph::read_progress(writer_of(call), statement);
  if (!progress.done) progress.error.clear();
  else if (!progress.error.empty())
    progress.error = "The last run failed under the former owner.";  // may quote hidden data
  unwrap(writer_of(call).put_stored_statement(statement));
  unwrap(graph::write_progress(writer_of(call), statement, progress));
}

std::vector<StoredStatementPtr> definitions_of(const ProcedureCall& call, StoredStatement::Kind kind) {
  std::vector<StoredStatementPtr> found = call.query.view().catalog_data().stored_statements();
  std::erase_if(found, [&](const StoredStatementPtr& statement) { return statement->kind != kind; });
  return found;
}

StoredStatementPtr named_definition(const ProcedureCall& call, StoredStatement::Kind kind) {
  return graph::find_stored_statement(call.query.view().catalog_data(), kind, call.arguments[0].as_string());
}

Row with_status(const ProcedureCall& call, const StoredStatement& statement, Row row) {
  call.query.check();
  const graph::GraphView& view = call.query.view();
  const graph::AccessRights* rights = call.caller.rights;
  graph::StoredProgress progress = graph::read_progress(view, statement);
  const graph::Owner owner = graph::Owner::of(statement);
  if (!progress.error.empty() && view.access() != nullptr && rights != nullptr && !owner.is(*rights))
    progress.error = "The message is not shown, because it may quote data that is hidden from you.";
  const auto owners_rights = owner.current_rights(view.unrecorded(), call.query.options().database);
  if (const Status fit = graph::check_owner_may_run(statement, owners_rights.get());
      !fit.ok() && rights != nullptr && !progress.done)
    progress.error = fit.error().message;
  row.push_back(Value::string(owners_rights != nullptr ? owners_rights->user() : owner.name));
  row.push_back(Value::string(listed_state(view, statement, progress)));
  row.push_back(progress.error.empty() ? Value() : Value::string(progress.error));
  return row;
}

}  // namespace graft::cypher::apoc
