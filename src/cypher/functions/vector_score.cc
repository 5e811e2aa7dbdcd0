#include "cypher/functions/vector_score.h"

#include <algorithm>
#include <cfloat>
#include <cmath>

namespace graft::cypher {

float vector_score(graph::VectorSimilarity similarity, const PreparedVector& a, const VectorSums& sums) {
  if (similarity == graph::VectorSimilarity::kEuclidean) return static_cast<float>(1 / (1 + sums.terms));
  const double dot = sums.terms;
  // Positive, and in the order of the products, as in Lucene.
  if (similarity == graph::VectorSimilarity::kInnerProduct)
    return static_cast<float>(dot < 0 ? 1 / (1 - dot) : std::min(1 + dot, double{FLT_MAX}));
  const double cosine = dot / std::sqrt(a.squares() * sums.squares);
  return static_cast<float>((1 + std::clamp(cosine, -1.0, 1.0)) / 2);
}

float vector_score(graph::VectorSimilarity similarity, std::span<const float> a, std::span<const float> b) {
  PreparedVector prepared(VectorPrecision::kFloat32);
  prepared.assign(graph::NumberArray::of(a.data(), a.size()));
  return vector_score(similarity, prepared,
                      prepared.sums(term_of(similarity), graph::NumberArray::of(b.data(), b.size())));
}

}  // namespace graft::cypher
