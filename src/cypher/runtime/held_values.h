#pragma once

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <memory>

#include "graph/value/value.h"

namespace graft::cypher {

// Estimates the memory of the values that an operator retains. A large value or part that many rows share counts once.
class HeldValues {
 public:
  // Returns the additional heap bytes needed to retain `value`.
  size_t add(const graph::Value& value, bool is_part = false) {
    const size_t long_bytes = is_part || value.depth() != 0 ? 256 : 1024;
    if (value.address() == nullptr || (long_ != nullptr && long_->contains(value.address()))) return 0;
    const size_t bytes = value.heap_bytes();
    if (bytes < long_bytes) return bytes;
    if (long_ == nullptr) long_ = std::make_unique<absl::flat_hash_set<const void*>>();
    long_->insert(value.address());
    size_t own = bytes;
    const auto count_once = [&](const graph::Value& part) {
      if (!part.fits_word()) own = own - std::min(own, part.heap_bytes()) + add(part, true);
    };
    if (value.type() == graph::ValueType::kMap) {
      for (const auto& entry : value.as_map()) count_once(entry.second);
    } else if (value.type() == graph::ValueType::kList && !value.is_packed() && value.as_range() == nullptr) {
      for (const graph::Value& item : value.items()) count_once(item);
    }
    return own;
  }
  void clear() { long_ = nullptr; }

 private:
  // The addresses of the large values seen. Allocated lazily, because every aggregation group has a HeldValues.
  std::unique_ptr<absl::flat_hash_set<const void*>> long_;
};

}  // namespace graft::cypher
