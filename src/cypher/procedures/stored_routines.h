#pragma once

// Makes the procedures and functions that a database stores callable. A call runs the stored text as a nested
// statement, with the caller's rights and limits.

#include <memory>
#include <string_view>

#include "cypher/procedures/registry.h"
#include "graph/catalog/stored_statement.h"

namespace graft::cypher {

// Whether the text contains a namespace in which a library stores procedures and functions.
bool may_call_stored_routine(const ProcedureRegistry& registry, std::string_view text);

// Returns `base` together with the catalog's procedures and functions. `base` has to outlive the result. If the text of
// a statement is given, routines that this statement cannot call may be left out.
std::shared_ptr<const ProcedureRegistry> with_stored_routines(const ProcedureRegistry& base,
                                                              const graph::CatalogData& catalog,
                                                              std::string_view text = {});

// For listings: everything that the user of the running statement can call in the session's database.
std::shared_ptr<const ProcedureRegistry> callable_routines(const QueryContext& context);

}  // namespace graft::cypher
