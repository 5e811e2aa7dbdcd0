#pragma once

// What semantic analysis does for statements that were written for TuGraph.

#include <functional>
#include <optional>
#include <string>

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Replaces names of types that have no quotes by strings, as in the argument ['a', string, null, true].
// A variable of that name stays one.
void quote_field_types(const std::vector<Expr*>& arguments, const std::function<bool(const std::string&)>& is_variable);

// Rewrites an analysed part of a query into the Cypher that does what it means in TuGraph's dialect.
void rewrite_tugraph_dialect(SingleQuery* part, Query* whole, Arena* arena);

// For a comparison of a DATETIME field with a zoned value, which is null wherever the field holds a local one.
std::optional<Notification> zoned_comparison_warning(const Expr& comparison, const graph::Catalog& catalog);

}  // namespace graft::cypher
