#pragma once

// Checks the USE clauses of a statement that is about to run. The server binds a statement to the database of its
// first USE. Every other USE must name the same database, unless it begins a GraphPart.

#include <memory>
#include <span>
#include <string>

#include "cypher/parser/ast.h"
#include "cypher/runtime/other_graphs.h"

namespace graft::cypher {

// Resolves a USE clause to "name" or "name@moment". Fails if a parameter is missing or has the wrong type.
Result<std::string> used_name(const UsedDatabase& used, const graph::Map& parameters);
// Whether a resolved name stands for database `own` at `moment`.
bool names_graph(const graph::GraphView& view, std::string_view name, graph::DatabaseNo own, std::string_view moment);
// Whether `used` names the database of `view`, and that database has a graph. call: has the parameters, or is null.
bool is_own_graph(const graph::GraphView& view, const ExecutionOptions* call, const UsedDatabase& used);
Error not_own_graph(std::string_view name);
// For a statement that runs in the database of `view`, at `moment`.
Result<PartGraphs> graphs_of_parts(std::span<const UsedDatabase> parts, const graph::Map& parameters,
                                   const graph::GraphView& view, std::string_view moment);
// Fails unless all USE clauses name database `own` at `moment`. `nested` means that a procedure runs the statement, so
// the server has not handled its leading USE.
Status check_used_databases(std::span<const UsedDatabase> all, const graph::Map& parameters,
                            const graph::GraphView& view, graph::DatabaseNo own, std::string_view moment, bool nested);
// An execution whose first next() fails.
std::unique_ptr<Execution> refused_execution(Error why);

}  // namespace graft::cypher
