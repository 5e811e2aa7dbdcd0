#pragma once

// Holds the relationships of a bulk load, encoded, until they can be numbered in the order of their start nodes.

#include <functional>
#include <span>
#include <string>

#include <absl/container/flat_hash_map.h>

#include "base/result.h"
#include "graph/pages/ends.h"
#include "graph/value/value.h"

namespace graft::graph {

class RelationshipSorter {
 public:
  using Visit = std::function<Status(TypeId, NodePair, std::span<const PropertyKeyId> keys, std::span<Value> values)>;

  // The nodes' ids have 32 bits. Null values are left out.
  void add(TypeId type, NodePair nodes, std::span<const PropertyKeyId> keys, std::span<const Value> values);
  uint64_t bytes() const { return bytes_; }  // of memory
  // Visits and forgets all, by type, start, end and then the order of add().
  Status drain(const Visit& visit);

 private:
  // By type << 32 | the start's block. Each: start (u32), end (u32), then pairs of key and value with their length.
  absl::flat_hash_map<uint64_t, std::string> buckets_;
  uint64_t bytes_ = 0;
  std::string properties_;  // only keeps its buffer
};

}  // namespace graft::graph
