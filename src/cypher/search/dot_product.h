#pragma once

// Dot products of small integers: the inner loop of vector search. All kernels give the same, exact result.

#include <cstddef>
#include <cstdint>
#include <vector>

namespace graft::cypher {

inline constexpr size_t kDotProductStep = 32;  // bytes; the operands' length is a multiple of it

// The operands need no alignment. They must not contain their type's minimum value, or more than 65,536 numbers.
using DotProduct = int64_t (*)(const char* a, const char* b, size_t bytes);

struct DotProducts {
  DotProduct of_int8, of_int16;
};
// The kernels that this processor can run, from the portable ones to the fastest.
std::vector<DotProducts> supported_dot_products();

}  // namespace graft::cypher
