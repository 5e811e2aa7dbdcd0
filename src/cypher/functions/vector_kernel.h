#pragma once

// A vector kernel computes a function for many rows from the numbers of its arguments, which may still lie in their
// pages. Like any kernel (kernel.h), it returns false if a row would fail, and the ordinary function then defines the
// results and errors. Several threads may run a kernel on different rows.

#include <bit>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "cypher/functions/vector_sums.h"

namespace graft::cypher {

// An empty array stands for null. The caller discards the result of such a row.
struct VectorRows {
  std::span<const graph::NumberArray> a, b;  // b is empty if the function takes one vector
  std::string_view metric;                   // the argument behind the vectors, if there is one
  std::span<uint64_t> results;               // the words of integers or floats, as the signature says
};

// Computes formula(prepared, other, next) for each pair; see PreparedVector::sums(). The formula must be symmetric, and
// returns nullopt for a row that would fail.
template <class Formula>
bool map_vector_pairs(const VectorRows& rows, VectorPrecision precision, const Formula& formula) {
  const size_t count = rows.results.size();
  const bool a_repeats = count > 1 && !rows.a[0].empty() && rows.a[0].data == rows.a[1].data;
  const std::span<const graph::NumberArray> repeated = a_repeats ? rows.a : rows.b, other = a_repeats ? rows.b : rows.a;
  PreparedVector prepared(precision);
  const char* prepared_from = nullptr;
  for (size_t i = 0; i < count; ++i) {
    if (repeated[i].empty() || other[i].empty()) continue;
    if (repeated[i].size != other[i].size) return false;
    if (repeated[i].data != prepared_from || repeated[i].size != prepared.size()) prepared.assign(repeated[i]);
    prepared_from = repeated[i].data;
    const std::optional<double> result = formula(prepared, other[i], i + 1 < count ? other[i + 1].data : nullptr);
    if (!result) return false;
    rows.results[i] = std::bit_cast<uint64_t>(*result);
  }
  return true;
}

bool dimension_kernel(const VectorRows& rows);

// Runs a kernel for floats on one row of values. nullopt: an argument has no numbers, or the kernel has declined.
std::optional<double> apply_vector_kernel(bool (*kernel)(const VectorRows&), const graph::Value& a,
                                          const graph::Value& b, std::string_view metric = {});

}  // namespace graft::cypher
