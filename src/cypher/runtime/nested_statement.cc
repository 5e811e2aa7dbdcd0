#include "cypher/runtime/nested_statement.h"

#include <fmt/format.h>

#include "env/fiber.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {

bool NestedStatement::next_map(graph::Value* row) {
  std::vector<graph::Value> values;
  if (!next(&values)) return false;
  graph::Map map;
  map.reserve(values.size());
  for (size_t i = 0; i < values.size(); ++i) map.emplace_back(columns()[i], std::move(values[i]));
  *row = graph::Value::map(std::move(map));
  if (row->depth() > graph::kMaxValueDepth) throw_error(ErrorCode::kArgument, "A value is nested too deeply");
  return true;
}

void NestedStatement::run_to_end() {
  for (std::vector<graph::Value> row; next(&row);) row.clear();
}

void require_room_for_nested(QueryContext& context, std::string_view text) {
  // The limits of the parser and the planner assume that a statement has nearly all of the stack.
  constexpr int kMaxNestedStatements = 64;
  constexpr size_t kMaxStackBytes = size_t{512} << 10;
  if (context.options().nesting >= kMaxNestedStatements || env::stack_bytes_used() > kMaxStackBytes) {
    throw_error(ErrorCode::kSemantic,
                fmt::format("Statements are nested too deeply: at most {} may run one within the other, and fewer if "
                            "they are very long",
                            kMaxNestedStatements));
  }
  if (context.options().nested == nullptr) throw_error(ErrorCode::kSemantic, "A statement cannot be run here");
  context.reads(text.size());
}

std::unique_ptr<NestedStatement> start_nested(QueryContext& context, std::string_view text, graph::Map parameters,
                                              QueryType allowed) {
  require_room_for_nested(context, text);
  return context.options().nested->start_nested(context, text, std::move(parameters), allowed);
}

std::string with_parameters_as_variables(std::string_view text, const graph::Map& parameters) {
  std::string out;
  for (const auto& parameter : parameters) {
    WorkMeter::steps(parameter.first.size());
    out += fmt::format("{0} ${1} AS {1}", out.empty() ? "WITH" : ",", graph::quoted_name(parameter.first));
  }
  if (!out.empty()) out += ' ';
  return out.append(text);
}

QueryError as_call_failure(QueryError error, std::string_view kind, std::string_view name) {
  switch (error.code) {
    case ErrorCode::kSyntax:
    case ErrorCode::kSemantic:
    case ErrorCode::kType:
    case ErrorCode::kArgument:
    case ErrorCode::kArithmetic:
    case ErrorCode::kParameterMissing:
    case ErrorCode::kEntityNotFound:
    case ErrorCode::kProcedureNotFound:
    case ErrorCode::kConstraintViolation:
      return {ErrorCode::kProcedureCallFailed,
              fmt::format("Failed to invoke {} `{}`: Caused by: {}", kind, name, error.message), std::nullopt,
              error.cause.value_or(error.code)};
    default: return error;
  }
}

}  // namespace graft::cypher
