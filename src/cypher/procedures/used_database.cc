#include "cypher/procedures/used_database.h"

#include <algorithm>

#include "cypher/functions/moment_text.h"
#include "graph/access/database_records.h"

namespace graft::cypher {
namespace {

class RefusedExecution final : public Execution {
 public:
  explicit RefusedExecution(Error why) : why_(std::move(why)) {}
  Result<RowBatch> next(size_t, bool*) override { return why_; }
  PlanDescription profile() const override { return {}; }
  void cancel(ErrorCode) override {}

 private:
  const Error why_;
};

Result<graph::Value> text_or_parameter(const std::string& text, bool is_parameter, const graph::Map& parameters) {
  if (!is_parameter) return graph::Value::string(text);
  const auto found = std::ranges::find_if(parameters, [&](const auto& entry) { return entry.first == text; });
  if (found == parameters.end()) return Error{ErrorCode::kParameterMissing, "Expected parameter(s): " + text};
  return found->second;
}

}  // namespace

Result<std::string> used_name(const UsedDatabase& used, const graph::Map& parameters) {
  GRAFT_TRY_ASSIGN(const graph::Value name, text_or_parameter(used.name, used.is_parameter, parameters));
  if (name.type() != graph::ValueType::kString)
    return Error{ErrorCode::kType, "The name of a database must be a string, and $" + used.name + " is none."};
  if (used.moment.empty()) return std::string(name.as_string());
  GRAFT_TRY_ASSIGN(const graph::Value moment, text_or_parameter(used.moment, used.moment_is_parameter, parameters));
  GRAFT_TRY_ASSIGN(const std::string text, moment_text(moment));
  return std::string(name.as_string()) + "@" + text;
}

bool names_graph(const graph::GraphView& view, std::string_view name, graph::DatabaseNo own, std::string_view moment) {
  const NameAndMoment named = split_moment(name);
  const std::optional<graph::DatabaseRecord> database = graph::find_database(view.unrecorded(), named.name);
  return database && database->number == own && named.moment == moment;
}

bool is_own_graph(const graph::GraphView& view, const ExecutionOptions* call, const UsedDatabase& used) {
  if (call == nullptr && used.is_parameter) return true;  // a nested statement, which can use no other graph
  const Result<std::string> name = call != nullptr ? used_name(used, call->parameters) : used_name(used, {});
  if (!name.ok()) return false;
  const std::optional<graph::DatabaseRecord> database = graph::find_database(view.unrecorded(), *name);
  return database && database->number == view.database() && !database->composite;
}

// A different database and a missing database get the same error, so that the error does not reveal which names exist.
Error not_own_graph(std::string_view name) {
  return {ErrorCode::kDatabaseNotFound,
          "Graph not found: " + std::string(name) +
              " is not the database of this query. Only a subquery or an arm of a UNION that reads and returns rows "
              "can use another graph, and not within a procedure, a trigger, a job or another such subquery."};
}

Result<PartGraphs> graphs_of_parts(std::span<const UsedDatabase> parts, const graph::Map& parameters,
                                   const graph::GraphView& view, std::string_view moment) {
  PartGraphs graphs;
  for (const UsedDatabase& part : parts) {
    GRAFT_TRY_ASSIGN(const std::string name, used_name(part, parameters));
    const graph::GraphView records = view.everything().unrecorded();
    if (!split_moment(name).moment.empty()) {
      graphs.needs_latest = true;
    } else if (part.is_computed) {
      graphs.other_present = "one whose name is computed";
      graphs.needs_latest |= !records.system_records(graph::kLinearizableReadsPrefix).empty();
    } else if (!names_graph(view, name, view.database(), moment)) {
      graphs.other_present = "'" + name + "'";
      const std::optional<graph::DatabaseRecord> database = graph::find_database(records, name);
      graphs.needs_latest |= database && database->options.linearizable_reads;
    }
  }
  return graphs;
}

Status check_used_databases(std::span<const UsedDatabase> all, const graph::Map& parameters,
                            const graph::GraphView& view, graph::DatabaseNo own, std::string_view moment, bool nested) {
  for (const UsedDatabase& used : all) {
    GRAFT_TRY_ASSIGN(const std::string name, used_name(used, parameters));
    if (used.leading && !nested && graph::is_system_database(name)) continue;
    if (!names_graph(view, name, own, moment)) return not_own_graph(name);
  }
  return {};
}

std::unique_ptr<Execution> refused_execution(Error why) { return std::make_unique<RefusedExecution>(std::move(why)); }

}  // namespace graft::cypher
