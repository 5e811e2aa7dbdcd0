// vector(), vector_*() and vector.similarity.*
#include <algorithm>
#include <cfloat>
#include <cmath>
#include <functional>

#include "cypher/functions/function_helpers.h"
#include "cypher/functions/vector_kernel.h"
#include "cypher/functions/vector_score.h"

namespace graft::cypher {
namespace {

using graph::NumberArray;
using graph::Value;
using graph::ValueType;

std::vector<float> similarity_vector(const Value& v, const char* function) {
  std::vector<float> out;
  const Value list = graph::vector_as_list(v);
  for (const Value& item : list_argument(list)) {
    if (!item.is_number()) throw_type("List<Integer | Float>", v);
    float f = static_cast<float>(item.as_number());
    if (!std::isfinite(f))
      throw_error(ErrorCode::kArgument,
                  std::string(function) + " needs vectors of finite numbers, not " + graph::to_text(v));
    out.push_back(f);
  }
  if (out.empty())
    throw_error(ErrorCode::kArgument, std::string(function) + " needs vectors of at least one dimension");
  return out;
}

void require_same_dimension(const char* function, size_t a, size_t b) {
  if (a != b)
    throw_error(ErrorCode::kArgument, std::string(function) + " needs vectors of the same number of dimensions, not " +
                                          std::to_string(a) + " and " + std::to_string(b));
}

// A sum is finite exactly if all rounded coordinates are. The length of a tiny vector is left to similarity_of().
template <graph::VectorSimilarity similarity>
bool similarity_kernel(const VectorRows& rows) {
  return map_vector_pairs(
      rows, VectorPrecision::kFloat32, [](const PreparedVector& a, const NumberArray& b, const char* next) {
        const VectorSums sums = a.sums(term_of(similarity), b, next);
        const bool has_lengths =
            similarity != graph::VectorSimilarity::kCosine || std::min(a.squares(), sums.squares) >= FLT_MIN;
        return std::isfinite(sums.terms) && has_lengths ? std::optional<double>(vector_score(similarity, a, sums))
                                                        : std::nullopt;
      });
}

template <graph::VectorSimilarity similarity>
Value similarity_of(QueryContext&, Arguments args) {
  constexpr bool cosine = similarity == graph::VectorSimilarity::kCosine;
  constexpr const char* name = cosine ? "vector.similarity.cosine()" : "vector.similarity.euclidean()";
  if (const std::optional<double> score = apply_vector_kernel(similarity_kernel<similarity>, args[0], args[1]))
    return Value::floating(*score);
  std::vector<float> a = similarity_vector(args[0], name), b = similarity_vector(args[1], name);
  require_same_dimension(name, a.size(), b.size());
  for (const std::vector<float>* v : {&a, &b}) {
    float norm = 0;
    for (float f : *v) norm += f * f;
    if (cosine && norm == 0)
      throw_error(ErrorCode::kArgument, std::string(name) + " needs vectors whose length is above 0");
  }
  return Value::floating(vector_score(similarity, a, b));
}

Value construct_vector(QueryContext&, Arguments args) {
  const graph::CoordinateType type =
      graph::coordinate_type_named(args[2].as_string()).value_or(graph::CoordinateType::kFloat64);
  Result<Value> vector = args[0].type() == ValueType::kString ? graph::parse_vector(args[0].as_string(), type)
                                                              : graph::make_vector(args[0].as_list(), type);
  if (!vector.ok()) throw_error(vector.error().code, vector.error().message);
  const auto dimension = static_cast<int64_t>(vector->as_vector().dimension());
  if (dimension != args[1].as_integer())
    throw_error(ErrorCode::kArgument, "vector() got " + std::to_string(dimension) + " coordinates for the dimension " +
                                          graph::to_text(args[1]));
  return std::move(*vector);
}

Value vector_dimension_count(QueryContext&, Arguments args) {
  return Value::integer(static_cast<int64_t>(args[0].as_vector().dimension()));
}

enum class DistanceMetric : uint8_t { kCosine, kDot, kEuclidean, kEuclideanSquared, kHamming, kManhattan, kUnknown };

DistanceMetric metric_named(std::string_view name) {
  constexpr std::string_view kNames[] = {"COSINE", "DOT", "EUCLIDEAN", "EUCLIDEAN_SQUARED", "HAMMING", "MANHATTAN"};
  return static_cast<DistanceMetric>(std::ranges::find(kNames, name) - std::begin(kNames));
}

std::optional<double> metric_distance(DistanceMetric metric, const PreparedVector& a, const NumberArray& b,
                                      const char* next) {
  switch (metric) {
    case DistanceMetric::kCosine: {
      const VectorSums sums = a.sums(VectorTerm::kProduct, b, next);
      return 1 - sums.terms / std::sqrt(a.squares() * sums.squares);
    }
    case DistanceMetric::kDot: return 0 - a.sums(VectorTerm::kProduct, b, next).terms;  // never -0
    case DistanceMetric::kEuclidean: return std::sqrt(a.sums(VectorTerm::kSquaredDifference, b, next).terms);
    case DistanceMetric::kEuclideanSquared: return a.sums(VectorTerm::kSquaredDifference, b, next).terms;
    case DistanceMetric::kHamming: return a.sums(VectorTerm::kMismatch, b, next).terms;
    case DistanceMetric::kManhattan: return a.sums(VectorTerm::kAbsoluteDifference, b, next).terms;
    case DistanceMetric::kUnknown: break;
  }
  return std::nullopt;
}

bool distance_kernel(const VectorRows& rows) {
  return map_vector_pairs(rows, VectorPrecision::kFloat64, std::bind_front(metric_distance, metric_named(rows.metric)));
}

bool norm_kernel(const VectorRows& rows) {
  static const std::vector<float> zeros(graph::kMaxVectorDimensions);
  if (rows.metric != "EUCLIDEAN" && rows.metric != "MANHATTAN") return false;
  std::vector<NumberArray> origins;
  origins.reserve(rows.a.size());
  for (const NumberArray& vector : rows.a) origins.push_back(NumberArray::of(zeros.data(), vector.size));
  return distance_kernel({rows.a, origins, rows.metric, rows.results});
}

Value vector_distance(QueryContext&, Arguments args) {
  require_same_dimension("vector_distance()", args[0].as_vector().dimension(), args[1].as_vector().dimension());
  if (const std::optional<double> distance =
          apply_vector_kernel(distance_kernel, args[0], args[1], args[2].as_string()))
    return Value::floating(*distance);
  throw_error(ErrorCode::kArgument,
              "The metric must be COSINE, DOT, EUCLIDEAN, EUCLIDEAN_SQUARED, HAMMING or MANHATTAN");
}

Value vector_norm(QueryContext&, Arguments args) {
  if (const std::optional<double> norm = apply_vector_kernel(norm_kernel, args[0], args[0], args[1].as_string()))
    return Value::floating(*norm);
  throw_error(ErrorCode::kArgument, "The metric must be EUCLIDEAN or MANHATTAN");
}

}  // namespace

void add_vector_functions(FunctionTable& t) {
  t.scalar("vector(vectorValue :: STRING | LIST<NUMBER>, dimension :: INTEGER, coordinateType :: STRING) :: VECTOR",
           "Scalar", construct_vector, "A vector with these coordinates: vector([1, 2], 2, FLOAT32).");
  t.scalar("vector_dimension_count(vector :: VECTOR) :: INTEGER", "Vector", vector_dimension_count,
           "The number of coordinates.")
      .vector_kernel = dimension_kernel;
  t.scalar("vector_distance(a :: VECTOR, b :: VECTOR, metric :: STRING) :: FLOAT", "Vector", vector_distance,
           "The distance by COSINE, DOT, EUCLIDEAN, EUCLIDEAN_SQUARED, HAMMING or MANHATTAN.")
      .vector_kernel = distance_kernel;
  t.scalar("vector_norm(vector :: VECTOR, metric :: STRING) :: FLOAT", "Vector", vector_norm,
           "The EUCLIDEAN or MANHATTAN distance from the origin.")
      .vector_kernel = norm_kernel;
  t.scalar("vector.similarity.cosine(a :: VECTOR | LIST<FLOAT>, b :: VECTOR | LIST<FLOAT>) :: FLOAT", "Vector",
           similarity_of<graph::VectorSimilarity::kCosine>,
           "How similar two directions are: 0 for opposite ones, 1 for equal ones.")
      .vector_kernel = similarity_kernel<graph::VectorSimilarity::kCosine>;
  t.scalar("vector.similarity.euclidean(a :: VECTOR | LIST<FLOAT>, b :: VECTOR | LIST<FLOAT>) :: FLOAT", "Vector",
           similarity_of<graph::VectorSimilarity::kEuclidean>, "How close two points are: 1 / (1 + squared distance).")
      .vector_kernel = similarity_kernel<graph::VectorSimilarity::kEuclidean>;
}

}  // namespace graft::cypher
