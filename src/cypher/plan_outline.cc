#include "cypher/executor/plan_execution.h"
#include "cypher/parser/shape.h"
#include "cypher/query.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxOutlinedOperators = 200;

// A column without an alias is named by its expression, values included.
std::string details_without_values(std::string_view details, std::string_view statement) {
  try {
    return shape_of(details, tokenize(details),
                    [&](const LexToken& name) { return statement.find(name.value) == std::string_view::npos; });
  } catch (const QueryError&) {
    return {};
  }
}

void add_to_outline(const PlanDescription& step, int64_t depth, std::string_view statement, graph::List* out) {
  if (out->size() >= kMaxOutlinedOperators) return;
  std::string details;
  bool corrected = false;
  for (const auto& [name, value] : step.arguments) {
    if (name == "Details") details = details_without_values(value.as_string(), statement);
    corrected |= name == kCorrectedArgument;
  }
  graph::Map outline = {{"operator", graph::Value::string(step.operator_name)},
                        {"details", graph::Value::string(details)},
                        {"depth", graph::Value::integer(depth)}};
  if (corrected) outline.emplace_back("corrected", graph::Value::boolean(true));
  out->push_back(graph::Value::map(std::move(outline)));
  for (const PlanDescription& child : step.children) add_to_outline(child, depth + 1, statement, out);
}

}  // namespace

graph::Value plan_outline(const PreparedQuery& query) {
  graph::List steps;
  add_to_outline(query.plan(), 0, query.shape().text, &steps);
  return graph::Value::list(std::move(steps));
}

}  // namespace graft::cypher
