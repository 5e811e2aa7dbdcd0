#pragma once

#include <absl/container/flat_hash_set.h>

#include <memory>

#include "graph/value/value.h"

namespace graft::cypher {

// Measures values that one holder keeps until clear(). A long value that many rows share counts once.
class HeldValues {
 public:
  // The heap bytes that holding the value adds.
  size_t add(const graph::Value& value) {
    constexpr size_t kLongBytes = 1024;
    if (value.address() == nullptr || (long_ != nullptr && long_->contains(value.address()))) return 0;
    const size_t bytes = value.heap_bytes();
    if (bytes < kLongBytes) return bytes;
    if (long_ == nullptr) long_ = std::make_unique<absl::flat_hash_set<const void*>>();
    long_->insert(value.address());
    return bytes;
  }
  void clear() { long_ = nullptr; }

 private:
  std::unique_ptr<absl::flat_hash_set<const void*>> long_;  // null: none. Each group of an aggregation has a holder
};

}  // namespace graft::cypher
