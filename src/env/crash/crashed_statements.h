#pragma once

// The fingerprints under which crashes are recorded, and a filter over them that running statements can afford to poll.

#include <array>
#include <atomic>
#include <cstdint>

namespace graft::env {

// The fingerprint of a statement that a procedure or function runs. The upper half stays that of the outermost
// statement. Members exchange the result, so the function must not change.
inline uint64_t nested_fingerprint(uint64_t outermost, uint64_t nested) {
  return outermost ^ (static_cast<uint32_t>(nested ^ (nested >> 32)) | 1U);
}
inline bool share_outermost_statement(uint64_t a, uint64_t b) { return a >> 32 == b >> 32; }

// A Bloom filter of the outermost statements whose crashes this process has heard of. The filter is never cleared,
// because a false positive costs only a look at the quarantine. Thread-safe.
class CrashedStatements {
 public:
  static void add(uint64_t fingerprint) { slots_[fingerprint >> (64 - kBits)] = true; }
  static bool may_contain(uint64_t fingerprint) { return slots_[fingerprint >> (64 - kBits)]; }

 private:
  static constexpr int kBits = 12;
  static inline std::array<std::atomic<bool>, size_t{1} << kBits> slots_{};
};

}  // namespace graft::env
