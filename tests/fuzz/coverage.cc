// GCC reports coverage by a call in each basic block, which libFuzzer does not support. libFuzzer does read an array of
// extra counters, so this file counts the edges between blocks in that array.

#include <cstddef>
#include <cstdint>

namespace {

constexpr unsigned kCounterBits = 16;

[[gnu::section("__libfuzzer_extra_counters"), gnu::aligned(64), gnu::used]] uint8_t counters[size_t{1} << kCounterBits];
thread_local size_t previous_block = 0;

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the compiler and the linker choose these names
extern "C" void __wrap___sanitizer_cov_trace_pc() {
  const size_t block = reinterpret_cast<uintptr_t>(__builtin_return_address(0)) * 0x9e3779b97f4a7c15u >> (64 - kCounterBits);
  uint8_t& counter = counters[block ^ previous_block];
  if (counter != UINT8_MAX) counter++;
  previous_block = block >> 1;
}

// libFuzzer learns from comparisons of integers only.
extern "C" void __sanitizer_cov_trace_cmpf(float, float) {}
extern "C" void __sanitizer_cov_trace_cmpd(double, double) {}
// NOLINTEND(bugprone-reserved-identifier)
