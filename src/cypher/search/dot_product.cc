#include "cypher/search/dot_product.h"

#include <array>
#include <cstring>
#include <numeric>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace graft::cypher {

namespace {

// The compiler vectorises the inner loop, since its length is fixed.
template <class Number, class Sum>
int64_t portable_dot_product(const char* a, const char* b, size_t bytes) {
  Sum sum = 0;
  for (size_t at = 0; at < bytes; at += kDotProductStep) {
    std::array<Number, kDotProductStep / sizeof(Number)> x, y;
    std::memcpy(x.data(), a + at, kDotProductStep);
    std::memcpy(y.data(), b + at, kDotProductStep);
    for (size_t i = 0; i < x.size(); ++i) sum += static_cast<Sum>(x[i] * y[i]);
  }
  return sum;
}

#ifdef __x86_64__
[[gnu::target("avx2")]] inline __m256i load_avx2(const char* at) {
  return _mm256_loadu_si256(reinterpret_cast<const __m256i*>(at));
}

[[gnu::target("avx2")]] int64_t dot_product_int8_avx2(const char* a, const char* b, size_t bytes) {
  const __m256i ones = _mm256_set1_epi16(1);
  __m256i sums = _mm256_setzero_si256();
  for (size_t at = 0; at < bytes; at += kDotProductStep) {
    // The instruction multiplies unsigned by signed bytes, so x's signs move to y.
    const __m256i x = load_avx2(a + at), y = load_avx2(b + at);
    const __m256i pairs = _mm256_maddubs_epi16(_mm256_abs_epi8(x), _mm256_sign_epi8(y, x));
    sums = _mm256_add_epi32(sums, _mm256_madd_epi16(pairs, ones));
  }
  __m128i sum = _mm_add_epi32(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
  sum = _mm_add_epi32(sum, _mm_srli_si128(sum, 8));
  return _mm_cvtsi128_si32(_mm_add_epi32(sum, _mm_srli_si128(sum, 4)));
}

[[gnu::target("avx2")]] int64_t dot_product_int16_avx2(const char* a, const char* b, size_t bytes) {
  __m256i sums = _mm256_setzero_si256();
  for (size_t at = 0; at < bytes; at += kDotProductStep) {
    const __m256i pairs = _mm256_madd_epi16(load_avx2(a + at), load_avx2(b + at));
    sums = _mm256_add_epi64(sums, _mm256_add_epi64(_mm256_cvtepi32_epi64(_mm256_castsi256_si128(pairs)),
                                                   _mm256_cvtepi32_epi64(_mm256_extracti128_si256(pairs, 1))));
  }
  const __m128i sum = _mm_add_epi64(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
  return _mm_cvtsi128_si64(_mm_add_epi64(sum, _mm_srli_si128(sum, 8)));
}

// The instruction multiplies unsigned by signed bytes, so 128 is added to x, and 128 times the sum of y is subtracted.
[[gnu::target("avx512bw,avx512vnni")]] int64_t dot_product_int8_vnni(const char* a, const char* b, size_t bytes) {
  const __m512i offsets = _mm512_set1_epi8(INT8_MIN);
  __m512i sums = _mm512_setzero_si512(), excess = sums;
  for (size_t at = 0; at < bytes; at += 2 * kDotProductStep) {
    const __mmask16 words = bytes - at > kDotProductStep ? 0xffff : 0xff;
    const __m512i x = _mm512_maskz_loadu_epi32(words, a + at), y = _mm512_maskz_loadu_epi32(words, b + at);
    sums = _mm512_dpbusd_epi32(sums, _mm512_xor_si512(x, offsets), y);
    excess = _mm512_dpbusd_epi32(excess, offsets, y);
  }
  std::array<int32_t, sizeof(sums) / sizeof(int32_t)> lanes;
  _mm512_storeu_si512(lanes.data(), _mm512_sub_epi32(sums, excess));
  return std::accumulate(lanes.begin(), lanes.end(), 0);
}
#endif

}  // namespace

std::vector<DotProducts> supported_dot_products() {
  std::vector<DotProducts> kernels{{portable_dot_product<int8_t, int32_t>, portable_dot_product<int16_t, int64_t>}};
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) kernels.push_back({dot_product_int8_avx2, dot_product_int16_avx2});
  if (__builtin_cpu_supports("avx512bw") && __builtin_cpu_supports("avx512vnni"))
    kernels.push_back({dot_product_int8_vnni, dot_product_int16_avx2});
#endif
  return kernels;
}

}  // namespace graft::cypher
