#pragma once

// The rows of SHOW commands, as maps from column name to value. They have all columns, including those that only YIELD
// * returns.

#include <vector>

#include "cypher/parser/ast.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

std::vector<graph::Map> show_indexes(QueryContext& context);
std::vector<graph::Map> show_constraints(QueryContext& context, bool with_own_kinds);
std::vector<graph::Map> show_procedures(QueryContext& context);
std::vector<graph::Map> show_functions(QueryContext& context);
// names: the one that is asked for; empty: all. with_sizes: they take time in proportion to the data.
std::vector<graph::Map> show_databases(QueryContext& context, const ShowCommand& command,
                                       std::vector<std::string> names, bool with_sizes);
std::vector<graph::Map> show_dropped_databases(QueryContext& context, const std::vector<std::string>& names,
                                               bool with_bytes);
std::vector<graph::Map> show_aliases(QueryContext& context, const std::vector<std::string>& names);
// Users, roles and privileges. names: of the roles or users that are asked for; empty: all.
std::vector<graph::Map> show_access(const QueryContext& context, const ShowCommand& command,
                                    const std::vector<std::string>& names);
// Whether SHOW <filter> ... includes the row.
bool passes_filter(const ShowCommand& command, const graph::Map& row);

}  // namespace graft::cypher
