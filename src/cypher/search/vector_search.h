#pragma once

// Finds the nearest neighbours of a vector among the entities of a vector index. What is found, and its score, is read
// from the statement's version; only the recall depends on the derived index.

#include <span>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "cypher/search/nearest_vectors.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

class VectorIndexes;

// The vector in a statement's value. Throws for one that the index could not hold.
std::vector<float> query_vector(const graph::Value& value, const graph::IndexDefinition& index);

// The k nearest vectors, the best first. k is above 0. indexes may be null. A depth above k gives the
// recall of a search for that many vectors.
std::vector<VectorHit> nearest_vectors(QueryContext& context, VectorIndexes* indexes,
                                       const graph::IndexDefinition& index, std::span<const float> query, size_t k,
                                       size_t depth = 0);

// The same among some entities, which must have one of the index's labels or types. The ids ascend.
std::vector<VectorHit> nearest_vectors_among(QueryContext& context, VectorIndexes* indexes,
                                             const graph::IndexDefinition& index, std::span<const float> query,
                                             size_t k, std::span<const uint64_t> ids);

// How many vectors each search has to compare one by one, because the derived index lacks them in this version.
uint64_t vectors_without_graph(const graph::GraphView& view, const VectorIndexes* indexes,
                               const graph::IndexDefinition& index);

}  // namespace graft::cypher
