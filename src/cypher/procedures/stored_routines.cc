#include "cypher/procedures/stored_routines.h"

#include <algorithm>
#include <cmath>

#include <absl/strings/ascii.h>

#include "cypher/parser/lexer.h"
#include "cypher/runtime/nested_statement.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/access/database_records.h"

namespace graft::cypher {
namespace {

using graph::StoredStatement;
using graph::Value;

// The name and the inputs. Every argument may be null.
ProcedureInfo declare_routine(const StoredStatement& routine) {
  ProcedureInfo info{.name = routine.name, .description = routine.description};
  for (const StoredStatement::Field& input : routine.inputs)
    info.inputs.push_back({input.name, input.type + "?", input.default_value});
  return info;
}

std::unique_ptr<NestedStatement> start_routine(QueryContext& context, const StoredStatement& routine,
                                               const std::vector<Value>& arguments) {
  GRAFT_CHECK(arguments.size() == routine.inputs.size());
  graph::Map parameters;
  for (size_t i = 0; i < arguments.size(); ++i) parameters.emplace_back(routine.inputs[i].name, arguments[i]);
  return start_nested(context, routine.text, std::move(parameters),
                      routine.writes ? QueryType::kWrite : QueryType::kRead);
}

// The caller's plan relies on the declared type.
Value checked_result(const StoredStatement& routine, const StoredStatement::Field& output, Value value) {
  TypeMask declared = declared_mask(output.type);
  if (declared == kFloatMask && value.is_number()) return Value::floating(value.as_number());
  if (declared == type_mask(graph::ValueType::kInteger) && value.type() == graph::ValueType::kFloat) {
    const double number = value.as_number();  // round() and floor() return floats
    if (number == std::trunc(number) && std::abs(number) < 0x1p63) return Value::integer(static_cast<int64_t>(number));
  }
  if (declared == kMapMask) declared |= kNodeMask | kRelationshipMask;
  if ((type_mask(value.type()) & declared) != 0) return value;
  throw_error(ErrorCode::kProcedureCallFailed, "The " + routine.title() + " returned a value of the type " +
                                                   std::string(graph::type_name(value.type())) +
                                                   ", but its signature declares " + output.type + ".");
}

class StoredProcedureRows final : public ProcedureRows {
 public:
  StoredProcedureRows(graph::StoredStatementPtr procedure, const ProcedureCall& call)
      : procedure_(std::move(procedure)), statement_(start_routine(call.query, *procedure_, call.arguments)) {}

  bool next(std::vector<Value>* row) override {
    Value columns;
    if (!statement_->next_map(&columns)) return false;
    row->clear();
    for (const StoredStatement::Field& output : procedure_->outputs) {
      const Value* column = columns.find(output.name);  // only the output `row :: MAP` may have no column
      row->push_back(checked_result(*procedure_, output, column != nullptr ? *column : columns));
    }
    return true;
  }

 private:
  const graph::StoredStatementPtr procedure_;
  const std::unique_ptr<NestedStatement> statement_;
};

ProcedureInfo stored_procedure_info(const graph::StoredStatementPtr& procedure) {
  ProcedureInfo info = declare_routine(*procedure);
  for (const StoredStatement::Field& output : procedure->outputs) info.outputs.push_back({output.name, output.type});
  info.mode = procedure->writes ? ProcedureMode::kWrite : ProcedureMode::kRead;
  info.call = [procedure](const ProcedureCall& call) -> std::unique_ptr<ProcedureRows> {
    auto rows = std::make_unique<StoredProcedureRows>(procedure, call);
    if (call.caller.transaction == nullptr) return rows;
    std::vector<std::vector<Value>> all;  // the caller's next write must not meet a half-read graph
    for (std::vector<Value> row; rows->next(&row);) all.push_back(row);
    return make_rows(std::move(all));
  };
  return info;
}

// As in APOC, the types MAP and ANY stand for whole rows, and a list type stands for all rows.
Value stored_function_result(const StoredStatement& function, NestedStatement& statement) {
  const StoredStatement::Field& output = function.outputs.front();
  const bool all_rows = output.type == "ANY" || (output.type.starts_with("LIST") && !function.returns_first_row);
  const bool whole_rows = output.type == "ANY" || output.type == "MAP" || (all_rows && output.type == "LIST<MAP>");
  if (!whole_rows && statement.columns().size() != 1)
    throw_error(ErrorCode::kProcedureCallFailed, "The " + function.title() + " has to return exactly one column.");
  graph::List results;
  for (Value row; (all_rows || results.empty()) && statement.next_map(&row);)
    results.push_back(whole_rows ? row : row.as_map().front().second);
  if (results.empty()) return {};
  Value result = all_rows ? Value::list(std::move(results)) : results.front();
  if (result.depth() > graph::kMaxValueDepth) throw_error(ErrorCode::kArgument, "A value is nested too deeply");
  return checked_result(function, output, std::move(result));
}

std::unique_ptr<FunctionInfo> stored_function_info(const graph::StoredStatementPtr& function) {
  ProcedureInfo declared = declare_routine(*function);
  declared.signature = signature_of(declared) + " :: " + function->outputs.front().type;
  auto info = std::make_unique<FunctionInfo>();
  info->name = function->name;
  info->signature = declared.signature;
  info->description = function->description;
  info->max_args = static_cast<int>(function->inputs.size());
  for (const StoredStatement::Field& input : function->inputs) info->min_args += input.default_value ? 0 : 1;
  info->argument_types = {kAnyMask};  // check_arguments() checks the types
  info->sees_null = true;
  info->stored_call = [function, declared](QueryContext& context, std::span<const Value> arguments) {
    const graph::AccessRights* rights = context.options().procedure_context.rights;
    if (rights != nullptr && !rights->allows(graph::PrivilegeAction::kExecuteFunction, function->name)) {
      throw_error(ErrorCode::kForbidden,
                  "Executing the " + function->title() + " is not allowed for " + rights->description() + ".");
    }
    const std::vector<Value> checked = check_arguments(declared, {arguments.begin(), arguments.end()});
    return stored_function_result(*function, *start_routine(context, *function, checked));
  };
  return info;
}

// The statement's tokens in lower case, without backticks, escapes in names, white space or comments. All spellings of
// a qualified name are the same in this form.
std::string joined_tokens(std::string_view text) {
  std::string joined;
  for (const LexToken& token : tokenize(text))
    joined += token.kind == TokenKind::kEscaped ? std::string_view(token.value) : token.raw;
  absl::AsciiStrToLower(&joined);
  return joined;
}

}  // namespace

bool may_call_stored_routine(const ProcedureRegistry& registry, std::string_view text) {
  const std::string lower = absl::AsciiStrToLower(std::string(text));
  return std::ranges::any_of(registry.libraries(), [&](const Library& library) {
    const std::string name(library.stored_namespace);
    if (name.empty()) return false;
    // Only a Unicode escape can hide the namespace, so most statements need no second pass of the lexer.
    if (lower.find(name) == std::string::npos && lower.find("\\u") == std::string::npos) return false;
    return joined_tokens(text).find(name + ".") != std::string::npos;
  });
}

std::shared_ptr<const ProcedureRegistry> with_stored_routines(const ProcedureRegistry& base,
                                                              const graph::CatalogData& catalog,
                                                              std::string_view text) {
  struct Extended {
    explicit Extended(const ProcedureRegistry& base) : registry(&base) {}
    FunctionTable functions;
    ProcedureRegistry registry;
  };
  const auto extended = std::make_shared<Extended>(base);
  const std::string tokens = joined_tokens(text);
  for (const graph::StoredStatementPtr& statement : catalog.stored_statements()) {
    WorkMeter::steps(1 + text.size() / 64);
    if (!text.empty() && tokens.find(absl::AsciiStrToLower(statement->name)) == std::string::npos) continue;
    if (statement->kind == StoredStatement::Kind::kProcedure) extended->registry.add(stored_procedure_info(statement));
    if (statement->kind == StoredStatement::Kind::kFunction)
      extended->functions.insert(stored_function_info(statement));
  }
  extended->registry.add_library({.functions = &extended->functions});
  return {extended, &extended->registry};
}

std::shared_ptr<const ProcedureRegistry> callable_routines(const QueryContext& context) {
  const ExecutionOptions& options = context.options();
  if (graph::is_system_database(options.database))
    return with_stored_routines(*options.procedures, graph::CatalogData());
  // A statement about the server may have the view of another database.
  const graph::GraphView own(context.view().version().in(options.procedure_context.database));
  return with_stored_routines(*options.procedures, own.catalog_data());
}

}  // namespace graft::cypher
