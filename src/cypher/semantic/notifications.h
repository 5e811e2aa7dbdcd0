#pragma once

// Neo4j's notifications about a statement: unknown names, cartesian products, unbounded shortest paths, deprecated
// features. Codes, titles, texts and positions are those of Neo4j 5.26.

#include <string_view>
#include <vector>

#include "cypher/parser/ast.h"
#include "cypher/parser/dialect.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// The statement must have been analysed. slots: those of its variables. Throws QueryError.
std::vector<Notification> notifications_of(const Statement& statement, const std::vector<SlotInfo>& slots,
                                           const graph::Catalog& catalog, std::string_view text, Dialect dialect);

}  // namespace graft::cypher
