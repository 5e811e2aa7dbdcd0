#pragma once

// The parts of semantic analysis that support statements written for TuGraph.

#include <functional>
#include <optional>
#include <string>

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Turns unquoted type names into string literals, as in the argument ['a', string, null, true]. A name that is a
// variable in scope is left alone.
void quote_field_types(const std::vector<Expr*>& arguments, const std::function<bool(const std::string&)>& is_variable);

// Rewrites an analysed query part from TuGraph's dialect into equivalent standard Cypher.
void rewrite_tugraph_dialect(SingleQuery* part, Query* whole, Arena* arena);

// Returns a warning if `comparison` compares a DATETIME field with a zoned datetime, because that never matches a field
// that holds a local datetime.
std::optional<Notification> zoned_comparison_warning(const Expr& comparison, const graph::Catalog& catalog);

}  // namespace graft::cypher
