#pragma once

#include <memory>

#include "cypher/procedures/registry.h"
#include "cypher/search/text_ranking.h"

namespace graft::cypher {

// Returns rows of an entity and its score, best first. The rows are ranked lazily in rounds of growing size, so a LIMIT
// after the call saves most of the work. Later writes of the transaction do not change the rows.
std::unique_ptr<ProcedureRows> text_rows(QueryContext& context, std::unique_ptr<TextRanking> ranking,
                                         graph::EntityKind entity, size_t skip, size_t limit);

}  // namespace graft::cypher
