#pragma once

// The internal procedures that analysis lowers SEARCH to (semantic/analyze_search.cc). Both take the index's name,
// whether it is for nodes, what to search for, a refinement (the tests of a SearchFilter, or an analyzer), SKIP and
// LIMIT. Both yield an entity and its score.

#include <memory>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

inline constexpr const char* kVectorSearchProcedure = "SEARCH VECTOR INDEX";
inline constexpr const char* kFulltextSearchProcedure = "SEARCH FULLTEXT INDEX";

void add_search_clause_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes);

}  // namespace graft::cypher
