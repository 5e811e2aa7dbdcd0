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

  // The node ids must fit into 32 bits. Null values are omitted.
  void add(TypeId type, NodePair nodes, std::span<const PropertyKeyId> keys, std::span<const Value> values);
  uint64_t bytes() const { return bytes_; }  // the memory in use
  // Visits and removes all relationships, ordered by type, start node, end node and insertion order.
  Status drain(const Visit& visit);

 private:
  // Keyed by (type << 32 | block of the start node). A bucket is a sequence of rows: start (u32), end (u32), and the
  // length-prefixed key-value pairs.
  absl::flat_hash_map<uint64_t, std::string> buckets_;
  uint64_t bytes_ = 0;
  std::string properties_;  // a reusable buffer for add()
};

}  // namespace graft::graph
