#include "cypher/functions/vector_score.h"

#include <algorithm>
#include <cfloat>
#include <cmath>

namespace graft::cypher {

float vector_score(graph::VectorSimilarity similarity, std::span<const float> a, std::span<const float> b) {
  if (similarity == graph::VectorSimilarity::kEuclidean) {
    double distance = 0;
    for (size_t i = 0; i < a.size(); ++i) distance += (double{a[i]} - double{b[i]}) * (double{a[i]} - double{b[i]});
    return static_cast<float>(1 / (1 + distance));
  }
  double dot = 0, aa = 0, bb = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    dot += double{a[i]} * double{b[i]};
    aa += double{a[i]} * double{a[i]};
    bb += double{b[i]} * double{b[i]};
  }
  // Positive, and in the order of the products, as in Lucene.
  if (similarity == graph::VectorSimilarity::kInnerProduct)
    return static_cast<float>(dot < 0 ? 1 / (1 - dot) : std::min(1 + dot, double{FLT_MAX}));
  double cosine = dot / std::sqrt(aa * bb);
  return static_cast<float>((1 + std::clamp(cosine, -1.0, 1.0)) / 2);
}

}  // namespace graft::cypher
