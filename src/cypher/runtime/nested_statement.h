#pragma once

// Statements that a procedure or function runs from a text. Like a subquery, a nested statement shares its caller's
// QueryContext: the graph, the transaction, the user's rights and the limits of time and memory. Only its parameters
// are its own. Everything here throws QueryError.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class PreparedQuery;
struct GraphPart;

class NestedStatement {
 public:
  virtual ~NestedStatement() = default;
  virtual const std::vector<std::string>& columns() const = 0;
  // Fills *row with one value per column. Returns false at the end; only then has a write taken full effect.
  virtual bool next(std::vector<graph::Value>* row) = 0;

  bool next_map(graph::Value* row);  // the row as a map by column name
  void run_to_end();
};

// The interface through which a running statement calls back into the query engine.
class NestedStatements {
 public:
  virtual ~NestedStatements() = default;
  virtual std::unique_ptr<NestedStatement> start_nested(QueryContext& context, std::string_view text,
                                                        graph::Map parameters, QueryType allowed) = 0;
  virtual std::shared_ptr<const PreparedQuery> prepare_nested(QueryContext& context, std::string_view text) = 0;
  virtual bool may_write(QueryContext& context, std::string_view text) = 0;
  // Plans and starts a read with a context of its own, on any graph. `view` must outlive the execution.
  struct Part {
    std::shared_ptr<const PreparedQuery> query;
    std::unique_ptr<Execution> execution;
    const std::vector<std::string>& columns;
    const std::vector<Notification>& notifications;
  };
  virtual Part start_part(QueryContext& caller, const GraphPart& part, const graph::GraphView& view,
                          ExecutionOptions options) = 0;
  virtual size_t clear_plans() = 0;  // empties the plan cache, and returns the number of plans dropped
};

// Throws unless there is room for another statement within the running ones.
void require_room_for_nested(QueryContext& context, std::string_view text);

// allowed: kRead, kWrite (reads too) or kSchema (all). A statement that needs more fails with kForbidden.
std::unique_ptr<NestedStatement> start_nested(QueryContext& context, std::string_view text, graph::Map parameters,
                                              QueryType allowed);

// Prefixes the statement with a WITH that binds each parameter to a variable of the same name.
std::string with_parameters_as_variables(std::string_view text, const graph::Map& parameters);

// Wraps a nested statement's error in kProcedureCallFailed, as APOC does. Errors about limits, privileges or the
// cluster are returned unchanged. `kind` is "procedure" or "function".
QueryError as_call_failure(QueryError error, std::string_view kind, std::string_view name);

}  // namespace graft::cypher
