// apoc.cypher.runFirstColumnSingle and runFirstColumnMany.
#include "apoc/functions/helpers.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher {
namespace {

using graph::Value;

graph::List first_column_of(QueryContext& context, Arguments args, std::string_view function, size_t max_rows) {
  try {
    if (!args[1].is_null() && args[1].type() != graph::ValueType::kMap) throw_type("Map", args[1]);
    const graph::Map parameters = args[1].is_null() ? graph::Map{} : args[1].as_map();
    const auto statement = start_nested(context, with_parameters_as_variables(string_argument(args[0]), parameters),
                                        parameters, QueryType::kRead);
    graph::List values;
    for (std::vector<Value> row; values.size() < max_rows && statement->next(&row);) {
      if (row[0].depth() >= graph::kMaxValueDepth) throw_error(ErrorCode::kArgument, "A value is nested too deeply");
      values.push_back(row[0]);
    }
    return values;
  } catch (QueryError& error) {
    throw as_call_failure(std::move(error), "function", function);
  }
}

Value run_first_column_single(QueryContext& context, Arguments args) {
  const graph::List values = first_column_of(context, args, "apoc.cypher.runFirstColumnSingle", 1);
  return values.empty() ? Value() : values[0];
}

Value run_first_column_many(QueryContext& context, Arguments args) {
  return Value::list(first_column_of(context, args, "apoc.cypher.runFirstColumnMany", SIZE_MAX));
}

}  // namespace

void apoc::add_nested_cypher_functions(FunctionTable& t) {
  t.scalar("apoc.cypher.runFirstColumnSingle(statement :: STRING, params :: MAP) :: ANY", "Scalar",
           run_first_column_single, "The first value that a reading statement returns, or null.", kAnyEffects, true);
  t.scalar("apoc.cypher.runFirstColumnMany(statement :: STRING, params :: MAP) :: LIST<ANY>", "List",
           run_first_column_many, "The first column of a reading statement.", kAnyEffects, true);
}

}  // namespace graft::cypher
