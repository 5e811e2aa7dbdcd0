// One loop, compiled for each instruction set. src/CMakeLists.txt forbids the compiler to fuse multiplications and
// additions in this file, because a fused operation rounds differently.

#include "cypher/functions/vector_sums.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <utility>

namespace graft::cypher {
namespace {

using graph::CoordinateType;
using graph::NumberArray;

constexpr size_t kPartialSums = 16, kVectorTerms = 4, kPrefetchStep = 64;
constexpr size_t kOwnPrefetchBytes = 1024;  // without a next vector, the kernel fetches this far ahead in its own

// How a kernel reads the numbers of a vector.
struct NumberLayout {
  bool is_wide, is_rounded, is_big_endian;
  constexpr size_t bytes() const { return is_wide ? sizeof(double) : sizeof(float); }
};
constexpr NumberLayout kNumberLayouts[] = {{false, false, false}, {true, false, false}, {true, true, false},
                                           {false, false, true},  {true, false, true},  {true, true, true}};

size_t layout_of(const NumberArray& floats, VectorPrecision precision) {
  const size_t native = floats.type == CoordinateType::kFloat32 ? 0 : precision == VectorPrecision::kFloat64 ? 1 : 2;
  return native + (floats.is_vector ? 3 : 0);
}

// The functions below are inlined by force, so that they use the instruction set of their caller. Registers are passed
// by reference, because the calling convention for values depends on the instruction set.
template <class Number, size_t kLanes>
struct RegisterOf {
  using Type [[gnu::vector_size(kLanes * sizeof(Number))]] = Number;
};
template <class Number, size_t kLanes>
using Register = typename RegisterOf<Number, kLanes>::Type;

template <class Number, size_t kLanes, bool kIsBigEndian>
[[gnu::always_inline]] inline void load_raw(const char* at, Register<Number, kLanes>* out) {
  Register<uint8_t, kLanes * sizeof(Number)> bytes;
  std::memcpy(&bytes, at, sizeof(bytes));
  if constexpr (kIsBigEndian) {
    [&]<size_t... i>(std::index_sequence<i...>) __attribute__((always_inline)) {
      bytes = __builtin_shufflevector(bytes, bytes, (i ^ (sizeof(Number) - 1))...);
    }(std::make_index_sequence<sizeof(bytes)>());
  }
  std::memcpy(out, &bytes, sizeof(bytes));
}

template <size_t kLanes, NumberLayout kLayout>
[[gnu::always_inline]] inline void load_numbers(const char* at, Register<double, kLanes>* out) {
  Register<float, kLanes> narrow;
  if constexpr (kLayout.is_wide) load_raw<double, kLanes, kLayout.is_big_endian>(at, out);
  else load_raw<float, kLanes, kLayout.is_big_endian>(at, &narrow);
  if constexpr (kLayout.is_rounded) narrow = __builtin_convertvector(*out, Register<float, kLanes>);
  if constexpr (kLayout.is_rounded || !kLayout.is_wide) {
    // GCC splits __builtin_convertvector() into halves here, but makes one instruction of this form.
    [&]<size_t... i>(std::index_sequence<i...>) __attribute__((always_inline)) {
      *out = Register<double, kLanes>{narrow[i]...};
    }(std::make_index_sequence<kLanes>());
  }
}

template <size_t kLanes, VectorTerm kTerm, NumberLayout kLayout>
[[gnu::always_inline]] inline void add_terms(const double* own, const char* other, Register<double, kLanes>* terms,
                                             Register<double, kLanes>* squares) {
  using Doubles = Register<double, kLanes>;
  using Bits = Register<int64_t, kLanes>;
  Doubles x, y;
  std::memcpy(&x, own, sizeof(x));
  load_numbers<kLanes, kLayout>(other, &y);
  if constexpr (kTerm == VectorTerm::kProduct) {
    *terms += x * y;
    *squares += y * y;
  } else if constexpr (kTerm == VectorTerm::kSquaredDifference) {
    *terms += (x - y) * (x - y);
  } else if constexpr (kTerm == VectorTerm::kAbsoluteDifference) {
    *terms += reinterpret_cast<Doubles>(reinterpret_cast<Bits>(x - y) & INT64_MAX);
  } else {
    *terms += reinterpret_cast<Doubles>((x != y) & reinterpret_cast<Bits>(Doubles{} + 1));
  }
}

template <size_t kLanes>
[[gnu::always_inline]] inline double add_pairwise(Register<double, kLanes>* registers) {
#pragma GCC unroll 4
  for (size_t half = kPartialSums / kLanes / 2; half > 0; half /= 2) {
#pragma GCC unroll 4
    for (size_t i = 0; i < half; ++i) registers[i] += registers[i + half];
  }
  double sums[kLanes];
  std::memcpy(sums, registers, sizeof(sums));
#pragma GCC unroll 4
  for (size_t half = kLanes / 2; half > 0; half /= 2) {
#pragma GCC unroll 4
    for (size_t i = 0; i < half; ++i) sums[i] += sums[i + half];
  }
  return sums[0];
}

template <size_t kLanes, VectorTerm kTerm, NumberLayout kLayout>
[[gnu::always_inline]] inline VectorSums sum_terms(const double* own, const char* other, size_t size,
                                                   const char* next) {
  constexpr size_t kRegisters = kPartialSums / kLanes, kBytes = kLayout.bytes();
  Register<double, kLanes> terms[kRegisters] = {}, squares[kRegisters] = {};
  size_t i = 0;
  for (; i + kPartialSums <= size; i += kPartialSums) {
#pragma GCC unroll 2
    for (size_t at = 0; at < kPartialSums * kBytes; at += kPrefetchStep) __builtin_prefetch(next + i * kBytes + at);
#pragma GCC unroll 8
    for (size_t r = 0; r < kRegisters; ++r)
      add_terms<kLanes, kTerm, kLayout>(own + i + r * kLanes, other + (i + r * kLanes) * kBytes, terms + r,
                                        squares + r);
  }
  Register<double, 1> term{add_pairwise<kLanes>(terms)}, square{add_pairwise<kLanes>(squares)};
  for (; i < size; ++i) add_terms<1, kTerm, kLayout>(own + i, other + i * kBytes, &term, &square);
  return {term[0], square[0]};
}

template <size_t kLanes, NumberLayout kLayout>
[[gnu::always_inline]] inline void convert_numbers(const char* numbers, size_t size, double* out) {
  size_t i = 0;
  for (Register<double, kLanes> some; i + kLanes <= size; i += kLanes) {
    load_numbers<kLanes, kLayout>(numbers + i * kLayout.bytes(), &some);
    std::memcpy(out + i, &some, sizeof(some));
  }
  for (Register<double, 1> one; i < size; ++i) {
    load_numbers<1, kLayout>(numbers + i * kLayout.bytes(), &one);
    out[i] = one[0];
  }
}

// NOLINTBEGIN(bugprone-macro-parentheses): an attribute cannot depend on a template's parameter
#define GRAFT_INSTRUCTION_SET(Name, kLanes, ATTRIBUTE)                                                     \
  struct Name {                                                                                            \
    template <VectorTerm kTerm, NumberLayout kLayout>                                                      \
    ATTRIBUTE static VectorSums sum(const double* own, const char* other, size_t size, const char* next) { \
      return sum_terms<kLanes, kTerm, kLayout>(own, other, size, next);                                    \
    }                                                                                                      \
    template <NumberLayout kLayout>                                                                        \
    ATTRIBUTE static void convert(const char* numbers, size_t size, double* out) {                         \
      convert_numbers<kLanes, kLayout>(numbers, size, out);                                                \
    }                                                                                                      \
  }
// NOLINTEND(bugprone-macro-parentheses)

GRAFT_INSTRUCTION_SET(PortableSums, 2, );  // SSE2 or NEON
#ifdef __x86_64__
GRAFT_INSTRUCTION_SET(Avx2Sums, 4, [[gnu::target("avx2")]]);
GRAFT_INSTRUCTION_SET(Avx512Sums, 8, [[gnu::target("avx512f,avx512bw,avx512dq,avx512vl")]]);
#endif
#undef GRAFT_INSTRUCTION_SET

}  // namespace

struct VectorKernels {
  struct OfLayout {
    void (*convert)(const char* numbers, size_t size, double* out);
    std::array<VectorSums (*)(const double* own, const char* other, size_t size, const char* next), kVectorTerms> sum;
  };
  std::array<OfLayout, std::size(kNumberLayouts)> layouts;
};

namespace {

template <class Set, NumberLayout kLayout>
constexpr VectorKernels::OfLayout kKernelsOfLayout{
    Set::template convert<kLayout>,
    {Set::template sum<VectorTerm::kProduct, kLayout>, Set::template sum<VectorTerm::kSquaredDifference, kLayout>,
     Set::template sum<VectorTerm::kAbsoluteDifference, kLayout>, Set::template sum<VectorTerm::kMismatch, kLayout>}};

template <class Set>
constexpr VectorKernels kKernelsOf = []<size_t... i>(std::index_sequence<i...>) {
  return VectorKernels{{kKernelsOfLayout<Set, kNumberLayouts[i]>...}};
}(std::make_index_sequence<std::size(kNumberLayouts)>());

// The kernels read only floats, so the coordinates of a VECTOR of integers are converted first.
NumberArray as_floats(const NumberArray& numbers, std::vector<double>* converted) {
  if (numbers.has_floats()) return numbers;
  converted->resize(numbers.size);
  numbers.for_each([out = converted->data()](size_t i, double number) { out[i] = number; });
  return NumberArray::of(converted->data(), converted->size());
}

// The bits of a computed NaN depend on the processor, and on the order of an instruction's operands.
double with_usual_nan(double sum) { return std::isnan(sum) ? std::numeric_limits<double>::quiet_NaN() : sum; }

}  // namespace

std::span<const VectorKernels* const> supported_vector_kernels() {
  static const std::vector<const VectorKernels*> supported = [] {
    std::vector<const VectorKernels*> sets{&kKernelsOf<PortableSums>};
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2")) sets.push_back(&kKernelsOf<Avx2Sums>);
    if (__builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512vl"))
      sets.push_back(&kKernelsOf<Avx512Sums>);
#endif
    return sets;
  }();
  return supported;
}

void PreparedVector::assign(const NumberArray& numbers) {
  std::vector<double> converted;
  const NumberArray floats = as_floats(numbers, &converted);
  numbers_.resize(floats.size);
  kernels_.layouts[layout_of(floats, precision_)].convert(floats.data, floats.size, numbers_.data());
  squares_ = sums(VectorTerm::kProduct, floats).squares;
}

VectorSums PreparedVector::sums(VectorTerm term, const NumberArray& other, const char* next) const {
  GRAFT_CHECK(other.size == size());
  std::vector<double> converted;
  const NumberArray floats = as_floats(other, &converted);
  const auto kernel = kernels_.layouts[layout_of(floats, precision_)].sum[static_cast<size_t>(term)];
  if (next == nullptr) next = floats.data + std::min(floats.bytes(), kOwnPrefetchBytes);
  const VectorSums found = kernel(numbers_.data(), floats.data, size(), next);
  return {with_usual_nan(found.terms), with_usual_nan(found.squares)};
}

}  // namespace graft::cypher
