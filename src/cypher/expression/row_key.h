#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/hash/hash.h>
#include <algorithm>

#include "cypher/expression/batch.h"

namespace graft::cypher {

// Some values of a row, as the key of a cache. Keys are equal only if no expression can tell their values apart, so 1
// and 1.0 differ. Lists, maps and other values on the heap are compared by address, except for strings.
struct RowKey {
  RowKey() = default;
  RowKey(const Batch& batch, uint32_t row, std::span<const Slot> slots) {
    for (const Slot slot : slots) values.push_back(batch.column(slot).get(row));
  }

  bool operator==(const RowKey& other) const {
    return std::ranges::equal(values, other.values, [](const graph::Value& a, const graph::Value& b) {
      return a.type() == b.type() && (a.word() == b.word() || (is_string(a) && a.as_string() == b.as_string()));
    });
  }
  template <class Hash>
  friend Hash AbslHashValue(Hash hash, const RowKey& key) {
    for (const graph::Value& value : key.values)
      hash = Hash::combine(std::move(hash), is_string(value) ? hash_equivalent(value) : value.word());
    return hash;
  }
  static bool is_string(const graph::Value& value) { return value.type() == graph::ValueType::kString; }

  absl::InlinedVector<graph::Value, 2> values;
};

}  // namespace graft::cypher
