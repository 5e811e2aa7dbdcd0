// db.importStoredStatement, with which the tools carry triggers, jobs and named routines into another database.

#include <absl/strings/escaping.h>

#include "apoc/stored/definitions.h"
#include "graph/access/access_rights.h"

namespace graft::cypher::apoc {
namespace {

StoredStatementPtr exported_definition(std::string_view base64) {
  std::string bytes;
  const bool is_base64 = absl::Base64Unescape(std::string(base64), &bytes);
  ByteReader in(bytes);
  StoredStatementPtr statement = graph::decode_stored_statement(&in);
  const bool is_routine = statement->occasion == StoredStatement::Occasion::kCall;
  if (is_base64 && in.ok() && in.done() &&
      (!is_routine || statement->name.starts_with(std::string(kCustomNamespace) + ".")))
    return statement;
  throw_error(ErrorCode::kArgument, "The definition is not as lgraph_export wrote it: export again.");
}

// Triggers and jobs keep their owners, so that they gain no rights. Only a trigger of the caller's namesake passes to
// the caller, as that of `admin` does in another cluster. A job is paused because it has no progress.
Rows import_definition(const ProcedureCall& call) {
  if (call.caller.rights != nullptr && !call.caller.rights->is_administrator())
    throw_error(ErrorCode::kForbidden, "Importing triggers, jobs and named routines needs the role admin.");
  const StoredStatementPtr statement = exported_definition(call.arguments[0].as_string());
  const graph::CatalogData& catalog = call.query.view().catalog_data();
  if (const StoredStatementPtr present = graph::find_stored_statement(catalog, statement->kind, statement->name)) {
    if (does_the_same(*present, *statement)) return make_rows({});
    throw_error(ErrorCode::kArgument,
                "The database has another " + statement->title() + ". Remove it, or import into another database.");
  }
  if (statement->kind != StoredStatement::Kind::kTrigger) {
    unwrap(writer_of(call).put_stored_statement(*statement));
    return make_rows({});
  }
  const Value name = Value::string(statement->name);
  delegate(call, "apoc.trigger.add",
           {name, Value::string(statement->text), statement->selector,
            Value::map({{"params", Value::map(statement->parameters)}})});
  if (statement->state == StoredStatement::State::kStopped) delegate(call, "apoc.trigger.pause", {name});
  if (statement->owner_name != call.caller.user) {
    StoredStatement installed =
        *graph::find_stored_statement(call.query.view().catalog_data(), statement->kind, statement->name);
    const graph::StoredProgress progress = graph::read_progress(writer_of(call), installed);
    installed.owner_identity = statement->owner_identity;
    installed.owner_name = statement->owner_name;
    unwrap(writer_of(call).put_stored_statement(installed));
    unwrap(graph::write_progress(writer_of(call), installed, progress));
  }
  return make_rows({});
}

}  // namespace

void add_definition_import(ProcedureRegistry& registry) {
  registry.add({.name = "db.importStoredStatement",
                .inputs = {{"definition", "STRING", {}}},
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kWritesGraph, Effect::kChangesDatabases},
                .admin = true,
                .description = "For lgraph_import: installs an exported trigger, job or named routine.",
                .call = import_definition});
}

}  // namespace graft::cypher::apoc
