#pragma once

// Which values a property can hold. A *plain* value is one that Neo4j stores too. Every other storable value is a
// *nested* one: a map, or a list of mixed types, nulls, lists or maps. A nested value is one indivisible property.

#include <cstdint>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::graph {

// Bolt's messages may nest 128 deep, and a stored value has to fit into a path in a list in a record.
inline constexpr uint32_t kMaxStoredDepth = 64;
inline constexpr uint64_t kMaxStoredValueBytes = uint64_t{2} << 30;

// Bytes, vectors, scalars, temporals, points, UUIDs, and lists of one of the last four types without nulls.
bool is_plain(const Value& value);
// For a value that is stored, or storable.
inline bool is_nested(const Value& value) {
  return (value.type() == ValueType::kMap || value.type() == ValueType::kList) && !is_plain(value);
}

// The approximate size in memory, in which shared parts count each time, since each is stored in full. Errors: kType
// and kTransactionTooLarge say why no property can hold the value. The work is charged to the WorkMeter.
Result<uint64_t> stored_size(const Value& value);
inline bool is_storable(const Value& value) { return is_plain(value) || stored_size(value).ok(); }

// Equal maps get equal bytes and state sums only if their keys have one order. Shares the parts that are sorted
// already.
Value with_sorted_keys(const Value& storable);

}  // namespace graft::graph
