// apoc.custom.*: procedures and functions that are written in Cypher. cypher/procedures/stored_routines.h calls them.

#include <algorithm>

#include "apoc/stored/definitions.h"
#include "apoc/stored/signature.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

constexpr StoredStatement::Kind kProcedureKind = StoredStatement::Kind::kProcedure,
                                kFunctionKind = StoredStatement::Kind::kFunction;

std::string custom_name(std::string_view name) { return std::string(kCustomNamespace) + "." + std::string(name); }

// Calls ignore the case of a name, so two routines must differ by more than that.
void drop_routine_named(const ProcedureCall& call, StoredStatement::Kind kind, const std::string& name) {
  for (const StoredStatementPtr& routine : definitions_of(call, kind)) {
    if (to_lower(routine->name) == to_lower(name)) writer_of(call).drop_stored_statement(routine);
  }
}

StoredStatement new_routine(const ProcedureCall& call, StoredStatement::Kind kind) {
  require_database_administrator(call);
  CustomSignature signature = parse_custom_signature(call.query, call.arguments[0].as_string(), kind == kFunctionKind);
  StoredStatement routine = new_definition(call, kind, custom_name(signature.name), call.arguments[1].as_string());
  routine.inputs = std::move(signature.inputs);
  routine.outputs = std::move(signature.outputs);
  routine.description = call.arguments[3].as_string();
  return routine;
}

// Returns the text's columns. The routine is stored before its text is checked, so that it may call itself.
std::vector<std::string> store_routine(const ProcedureCall& call, const StoredStatement& routine) {
  drop_routine_named(call, routine.kind, routine.name);
  unwrap(writer_of(call).put_stored_statement(routine));
  std::vector<std::string> columns = check_stored_text(call, routine.text, QueryType::kWrite);
  try {
    if (!routine.writes) check_stored_text(call, routine.text, QueryType::kRead);
  } catch (const QueryError& error) {
    if (error.code != ErrorCode::kForbidden) throw;
    throw_error(ErrorCode::kArgument, "The statement writes, so it has to be a procedure with the mode 'write'.");
  }
  return columns;
}

Rows declare_procedure(const ProcedureCall& call) {
  StoredStatement procedure = new_routine(call, kProcedureKind);
  const std::string mode = to_lower(call.arguments[2].as_string());
  if (mode != "read" && mode != "write") throw_error(ErrorCode::kArgument, "The mode must be 'read' or 'write'.");
  procedure.writes = mode == "write";
  const std::vector<std::string> columns = store_routine(call, procedure);
  for (const StoredStatement::Field& output : procedure.outputs) {
    const bool is_whole_row = output.name == "row" && output.type == "MAP";
    if (is_whole_row || std::ranges::count(columns, output.name) != 0) continue;
    throw_error(ErrorCode::kArgument, "The signature has the output '" + output.name +
                                          "', but the statement returns no such column: name the column with AS.");
  }
  return make_rows({});
}

Rows declare_function(const ProcedureCall& call) {
  StoredStatement function = new_routine(call, kFunctionKind);
  function.returns_first_row = call.arguments[2].as_boolean();
  store_routine(call, function);
  return make_rows({});
}

template <StoredStatement::Kind kind>
Rows drop_routine(const ProcedureCall& call) {
  require_database_administrator(call);
  drop_routine_named(call, kind, custom_name(call.arguments[0].as_string()));
  return make_rows({});
}

Value listed_fields(const std::vector<StoredStatement::Field>& fields) {
  List listed;
  for (const StoredStatement::Field& field : fields) {
    List parts{Value::string(field.name), Value::string(to_lower(field.type))};
    if (const std::optional<Value>& value = field.default_value)
      parts.push_back(value->type() == ValueType::kString ? *value : Value::string(graph::to_text(*value)));
    listed.push_back(Value::list(std::move(parts)));
  }
  return Value::list(std::move(listed));
}

Row routine_row(const StoredStatement& routine) {
  const bool is_function = routine.kind == kFunctionKind;
  const Value mode = Value::string(routine.writes ? "write" : "read");
  return {Value::string(is_function ? "function" : "procedure"),
          Value::string(routine.name.substr(routine.name.find('.') + 1)),
          Value::string(routine.description),
          is_function ? Value() : mode,
          Value::string(routine.text),
          listed_fields(routine.inputs),
          is_function ? Value::string(to_lower(routine.outputs.front().type)) : listed_fields(routine.outputs),
          is_function ? Value::boolean(routine.returns_first_row) : Value()};
}

Rows list_routines(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const StoredStatement::Kind kind : {kProcedureKind, kFunctionKind}) {
    for (const StoredStatementPtr& routine : definitions_of(call, kind)) rows.push_back(routine_row(*routine));
  }
  return make_rows(std::move(rows));
}

Rows drop_all_routines(const ProcedureCall& call) {
  require_database_administrator(call);
  Rows dropped = list_routines(call);
  for (const StoredStatement::Kind kind : {kProcedureKind, kFunctionKind}) {
    for (const StoredStatementPtr& routine : definitions_of(call, kind)) {
      call.query.check();
      writer_of(call).drop_stored_statement(routine);
    }
  }
  return dropped;
}

}  // namespace

void add_custom_procedures(ProcedureRegistry& registry) {
  const std::string database = "databaseName = 'neo4j' :: STRING", text = "(signature :: STRING, statement :: STRING, ";
  const std::string of_procedure = "mode = 'read' :: STRING, description = '' :: STRING)";
  const std::string of_function = "forceSingle = false :: BOOLEAN, description = '' :: STRING)";
  const std::string columns =
      ") :: (type :: STRING, name :: STRING, description :: STRING, mode :: STRING, statement :: STRING, inputs :: "
      "LIST<ANY>, outputs :: ANY, forceSingle :: BOOLEAN)";
  add_procedures(
      registry,
      {{"custom.declareProcedure" + text + of_procedure, declare_procedure,
        "Stores a statement as the procedure custom.NAME in this database.", kAdministers},
       {"custom.declareFunction" + text + of_function, declare_function,
        "Stores a statement as the function custom.NAME in this database.", kAdministers},
       {"custom.installProcedure" + text + database + ", " + of_procedure, in_named_database(2, declare_procedure),
        "Stores a statement as the procedure custom.NAME in the named database.", kAdministers, 2},
       {"custom.installFunction" + text + database + ", " + of_function, in_named_database(2, declare_function),
        "Stores a statement as the function custom.NAME in the named database.", kAdministers, 2},
       {"custom.removeProcedure(name :: STRING)", drop_routine<kProcedureKind>,
        "Removes a stored procedure from this database.", kAdministers},
       {"custom.removeFunction(name :: STRING)", drop_routine<kFunctionKind>,
        "Removes a stored function from this database.", kAdministers},
       {"custom.dropProcedure(name :: STRING, " + database + ")", in_named_database(1, drop_routine<kProcedureKind>),
        "Removes a stored procedure from the named database.", kAdministers, 1},
       {"custom.dropFunction(name :: STRING, " + database + ")", in_named_database(1, drop_routine<kFunctionKind>),
        "Removes a stored function from the named database.", kAdministers, 1},
       {"custom.dropAll(" + database + columns, in_named_database(0, drop_all_routines),
        "Removes all stored procedures and functions from the named database.", kAdministers, 0},
       {"custom.list(" + columns, list_routines, "Lists the stored procedures and functions of this database."},
       {"custom.show(" + database + columns, in_named_database(0, list_routines),
        "Lists the stored procedures and functions of the named database.", 0, 0}});
}

}  // namespace graft::cypher::apoc
