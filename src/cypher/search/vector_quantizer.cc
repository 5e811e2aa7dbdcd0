#include "cypher/search/vector_quantizer.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

namespace graft::cypher {

namespace {

// Below this, rounding errors do not average out, and the graph's links take more memory than the codes anyway.
constexpr size_t kMinDimensionsFor8Bits = 64;
// A rounding error is uniform within one scale, so along any direction its standard deviation is 0.29 scales.
constexpr double kErrorInScales = 1.25;

std::vector<double> compared_coordinates(graph::VectorSimilarity similarity, std::span<const float> vector) {
  std::vector<double> out(vector.begin(), vector.end());
  if (similarity != graph::VectorSimilarity::kCosine) return out;
  double square = 0;
  for (const double x : out) square += x * x;
  const double factor = square == 0 ? 0 : 1 / std::sqrt(square);
  for (double& x : out) x *= factor;
  return out;
}

// With few possible scales, vectors that differ by mere noise mostly get the same code.
double coarse_scale(double least) {
  int exponent = 0;
  const double fraction = std::frexp(least, &exponent);
  return std::ldexp(std::ceil(fraction * 32) / 32, exponent);
}

}  // namespace

std::vector<float> VectorQuantizer::centre_of(const graph::VectorOptions& options,
                                              std::span<const std::vector<float>> sample) {
  std::map<size_t, std::vector<std::vector<double>>> by_size;
  for (const std::vector<float>& vector : sample)
    by_size[vector.size()].push_back(compared_coordinates(options.similarity, vector));
  const auto& [dimensions, vectors] =
      *std::ranges::max_element(by_size, {}, [](const auto& entry) { return entry.second.size(); });
  std::vector<float> centre(dimensions);
  if (options.similarity == graph::VectorSimilarity::kInnerProduct) return centre;  // a shift changes the products
  std::vector<double> column(vectors.size());
  const auto median = column.begin() + std::ssize(column) / 2;
  for (size_t d = 0; d < dimensions; ++d) {
    for (size_t i = 0; i < column.size(); ++i) column[i] = vectors[i][d];
    std::ranges::nth_element(column, median);
    centre[d] = static_cast<float>(*median);
  }
  return centre;
}

VectorQuantizer::VectorQuantizer(const graph::VectorOptions& options, std::vector<float> centre)
    : similarity_(options.similarity),
      centre_(std::move(centre)),
      wide_(!options.quantized || centre_.size() < kMinDimensionsFor8Bits),
      number_bytes_((centre_.size() * (wide_ ? 2 : 1) + kDotProductStep - 1) / kDotProductStep * kDotProductStep),
      dot_product_(wide_ ? supported_dot_products().back().of_int16 : supported_dot_products().back().of_int8) {}

std::string VectorQuantizer::encode(std::span<const float> vector) const {
  std::vector<double> coordinates = compared_coordinates(similarity_, vector);
  for (size_t d = 0; d < coordinates.size(); ++d) coordinates[d] -= centre_[d];
  return wide_ ? encode_as<int16_t>(coordinates) : encode_as<int8_t>(coordinates);
}

template <class Number>
std::string VectorQuantizer::encode_as(std::span<const double> coordinates) const {
  double largest = 0;
  for (const double x : coordinates) largest = std::max(largest, std::abs(x));
  Header header{coarse_scale(largest / std::numeric_limits<Number>::max()), 0};
  const double factor = largest == 0 ? 0 : 1 / header.scale;
  std::string code(code_bytes(), '\0');
  char* const numbers = code.data() + sizeof(Header);
  for (size_t d = 0; d < coordinates.size(); ++d) {
    const auto number = static_cast<Number>(std::lrint(coordinates[d] * factor));
    std::memcpy(numbers + d * sizeof(Number), &number, sizeof(Number));
  }
  header.square = header.scale * header.scale * static_cast<double>(dot_product_(numbers, numbers, number_bytes_));
  std::memcpy(code.data(), &header, sizeof(header));
  return code;
}

bool VectorQuantizer::is_valid(std::string_view code) {
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): codes have one size
  const Header header = header_of(code.data());
  return header.scale >= 0 && header.scale <= FLT_MAX && header.square >= 0 && header.square <= 1e100;
}

float VectorQuantizer::best_score(const char* a, const char* b, double distance) const {
  const Header x = header_of(a), y = header_of(b);
  if (similarity_ == graph::VectorSimilarity::kInnerProduct) {
    const double dot = kErrorInScales * (std::sqrt(x.square) * y.scale + std::sqrt(y.square) * x.scale) - distance;
    return static_cast<float>(dot < 0 ? 1 / (1 - dot) : std::min(1 + dot, double{FLT_MAX}));
  }
  // The errors shift the distance along the vectors' difference, and add their own squares (taken twice).
  const double along = 2 * std::sqrt(std::max(distance, 0.0)) * kErrorInScales * (x.scale + y.scale);
  const double squares = static_cast<double>(centre_.size()) * (x.scale * x.scale + y.scale * y.scale) / 6;
  const double least = std::max(distance - along - squares, 0.0);
  return static_cast<float>(similarity_ == graph::VectorSimilarity::kCosine ? 1 - least / 4 : 1 / (1 + least));
}

}  // namespace graft::cypher
