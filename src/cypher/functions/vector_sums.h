#pragma once

// The sums behind all similarities, distances and norms of vectors. The order of the additions is fixed, so every
// processor and every kernel gives the same bits: coordinate i goes to the partial sum i % 16, the partial sums are
// added pairwise, and the coordinates behind the last multiple of 16 follow one by one.

#include <cstdint>
#include <span>
#include <vector>

#include "graph/value/number_array.h"

namespace graft::cypher {

// The term that is summed for each pair of coordinates. All terms are symmetric.
enum class VectorTerm : uint8_t { kProduct, kSquaredDifference, kAbsoluteDifference, kMismatch };
// kFloat32 first rounds each coordinate. The terms and sums always have 64 bits.
enum class VectorPrecision : uint8_t { kFloat32, kFloat64 };

struct VectorSums {
  double terms = 0;
  double squares = 0;  // of the other vector's coordinates; only with kProduct
};

struct VectorKernels;
// The kernels that this processor can run, from the portable ones to the fastest.
std::span<const VectorKernels* const> supported_vector_kernels();

// A vector that is converted once, and then compared with many others in their stored form.
class PreparedVector {
 public:
  explicit PreparedVector(VectorPrecision precision, const VectorKernels* kernels = supported_vector_kernels().back())
      : precision_(precision), kernels_(*kernels) {}

  void assign(const graph::NumberArray& numbers);
  size_t size() const { return numbers_.size(); }
  double squares() const { return squares_; }

  // `other` has size() numbers. `next`, if not null, is the address of the vector that will be compared next, which is
  // fetched from memory meanwhile.
  VectorSums sums(VectorTerm term, const graph::NumberArray& other, const char* next = nullptr) const;

 private:
  VectorPrecision precision_;
  const VectorKernels& kernels_;
  std::vector<double> numbers_;
  double squares_ = 0;
};

}  // namespace graft::cypher
