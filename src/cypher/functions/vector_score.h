#pragma once

// How similar two vectors of the same size are, from 0 to 1. Neo4j's scores: (1 + cosine) / 2, and
// 1 / (1 + squared distance). The coordinates are rounded to 32 bits first.

#include <span>

#include "cypher/functions/vector_sums.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

constexpr VectorTerm term_of(graph::VectorSimilarity similarity) {
  return similarity == graph::VectorSimilarity::kEuclidean ? VectorTerm::kSquaredDifference : VectorTerm::kProduct;
}

// sums: those of term_of(similarity), from `a` and the other vector.
float vector_score(graph::VectorSimilarity similarity, const PreparedVector& a, const VectorSums& sums);
float vector_score(graph::VectorSimilarity similarity, std::span<const float> a, std::span<const float> b);

}  // namespace graft::cypher
