// The law of the vector kernels: each gives the bits that the documented order of additions gives.

#include "cypher/functions/vector_sums.h"

#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cmath>
#include <random>

namespace graft::cypher {
namespace {

using graph::NumberArray;
using graph::Value;

double term_by_definition(VectorTerm term, double x, double y) {
  if (term == VectorTerm::kProduct) return x * y;
  if (term == VectorTerm::kSquaredDifference) return (x - y) * (x - y);
  return term == VectorTerm::kAbsoluteDifference ? std::abs(x - y) : x == y ? 0 : 1;
}

uint64_t sum_by_definition(VectorTerm term, VectorPrecision precision, const NumberArray& a, const NumberArray& b) {
  const auto at = [&](size_t i) {
    const auto rounded = [&](double x) { return precision == VectorPrecision::kFloat32 ? static_cast<float>(x) : x; };
    const volatile double not_fused = term_by_definition(term, rounded(a[i]), rounded(b[i]));
    return double{not_fused};
  };
  std::array<double, 16> sums{};
  size_t i = 0;
  for (; i < a.size / sums.size() * sums.size(); ++i) sums[i % sums.size()] += at(i);
  for (size_t half = sums.size() / 2; half > 0; half /= 2) {
    for (size_t k = 0; k < half; ++k) sums[k] += sums[k + half];
  }
  for (; i < a.size; ++i) sums[0] += at(i);
  return std::bit_cast<uint64_t>(std::isnan(sums[0]) ? std::numeric_limits<double>::quiet_NaN() : sums[0]);
}

// A packed list of either width, or a VECTOR of any type.
Value numbers_in_random_form(std::mt19937_64& random, size_t size) {
  const auto number = [&](size_t) {
    return random() % 8 == 0 ? 1.0 : std::uniform_real_distribution<double>(-100, 100)(random);
  };
  const auto odd_number = [&](size_t i) {
    constexpr double kOdd[] = {NAN, -NAN, INFINITY, -0.0, 1e300, 1e-310, 1e-40};
    return random() % (4 * size) == 0 ? kOdd[random() % std::size(kOdd)] : number(i);
  };
  if (random() % 4 == 0) return graph::make_packed_list<float>(size, odd_number);
  if (random() % 3 == 0) return graph::make_packed_list<double>(size, odd_number);
  const Value list = graph::make_packed_list<double>(size, number);
  return graph::make_vector(list.as_list(), static_cast<graph::CoordinateType>(random() % 6)).value();
}

TEST(VectorSums, EveryKernelGivesTheDefinedBits) {
  for (uint64_t seed = 0; seed < 1500; ++seed) {
    std::mt19937_64 random(seed);
    const size_t size = 1 + random() % (seed % 10 == 0 ? 1600 : 70);
    const Value left = numbers_in_random_form(random, size), right = numbers_in_random_form(random, size);
    const NumberArray a = numbers_in(left), b = numbers_in(right);
    const auto precision = static_cast<VectorPrecision>(random() % 2);
    const auto term = static_cast<VectorTerm>(random() % 4);
    for (const VectorKernels* kernels : supported_vector_kernels()) {
      PreparedVector prepared(precision, kernels);
      for (const auto& [own, other] : {std::pair(a, b), std::pair(b, a)}) {
        prepared.assign(own);
        ASSERT_EQ(std::bit_cast<uint64_t>(prepared.sums(term, other).terms), sum_by_definition(term, precision, a, b))
            << "seed " << seed;
        ASSERT_EQ(std::bit_cast<uint64_t>(prepared.squares()),
                  sum_by_definition(VectorTerm::kProduct, precision, own, own))
            << "seed " << seed;
      }
    }
  }
}

}  // namespace
}  // namespace graft::cypher
