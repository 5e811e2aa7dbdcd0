#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <string>
#include <vector>

#include "graph/value/value.h"

namespace graft::tools {

// Normalizes an input id for IdSpace: an integer, or else a string. So 7 in one file is "7" in another.
graph::Value id_key(const graph::Value& storable);

// Maps input ids to nodes. Any thread may read while none writes.
class IdSpace {
 public:
  graph::NodeId find(const graph::Value& key) const;  // kNoId: none
  // Also finds 2 by "2.0", which pandas writes once a column has had a gap.
  graph::NodeId find_end(const graph::Value& key) const;
  bool has_end(std::string_view text) const { return find_end(id_key(graph::Value::string(text))) != graph::kNoId; }
  void set(const graph::Value& key, graph::NodeId node);
  bool empty() const { return sets_ == 0 && named_.empty(); }  // no key has been set
  void forget_nodes(absl::FunctionRef<bool(graph::NodeId)> is_forgotten);

 private:
  // Most inputs number their nodes from 0 or 1; an array serves those with fewer cache misses and bytes.
  std::vector<graph::NodeId> dense_;
  uint64_t sets_ = 0;
  absl::flat_hash_map<uint64_t, graph::NodeId> sparse_;
  absl::flat_hash_map<std::string, graph::NodeId> named_;
};

}  // namespace graft::tools
