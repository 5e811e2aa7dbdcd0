#pragma once

// Checks the USE clauses of a statement that is about to run. The server binds a statement to the database of its
// leading USE, and every other USE must name the same database.

#include <memory>
#include <span>
#include <string>

#include "cypher/parser/ast.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Resolves a USE clause to "name" or "name@moment". Fails if a parameter is missing or has the wrong type.
Result<std::string> used_name(const UsedDatabase& used, const graph::Map& parameters);
// Fails unless all USE clauses name database `own` at `moment`. `nested` means that a procedure runs the statement, so
// the server has not handled its leading USE.
Status check_used_databases(std::span<const UsedDatabase> all, const graph::Map& parameters,
                            const graph::GraphView& view, graph::DatabaseNo own, std::string_view moment, bool nested);
// An execution whose first next() fails.
std::unique_ptr<Execution> refused_execution(Error why);

}  // namespace graft::cypher
