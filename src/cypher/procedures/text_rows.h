#pragma once

#include <memory>

#include "cypher/procedures/registry.h"
#include "cypher/search/text_ranking.h"

namespace graft::cypher {

// Rows of entity and score, best first. They are ranked in growing rounds, so a LIMIT after the call spares most of the
// work; yet they are those of the graph as it is now.
std::unique_ptr<ProcedureRows> text_rows(QueryContext& context, std::unique_ptr<TextRanking> ranking,
                                         graph::EntityKind entity, size_t skip, size_t limit);

}  // namespace graft::cypher
