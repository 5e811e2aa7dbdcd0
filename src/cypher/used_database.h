#pragma once

// What USE means for a statement that is about to run. The server binds a statement to the database that its leading
// USE names; every USE in it must name that one.

#include <memory>
#include <span>
#include <string>

#include "cypher/parser/ast.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// "name", or "name@moment". Errors: a parameter is missing, or of the wrong type.
Result<std::string> used_name(const UsedDatabase& used, const graph::Map& parameters);
// own, moment: where the statement runs. nested: the statement is run by a procedure, so that no server has looked at
// it.
Status check_used_databases(std::span<const UsedDatabase> all, const graph::Map& parameters,
                            const graph::GraphView& view, graph::DatabaseNo own, std::string_view moment, bool nested);
// An execution whose first next() fails.
std::unique_ptr<Execution> refused_execution(Error why);

}  // namespace graft::cypher
