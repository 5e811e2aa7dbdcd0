#pragma once

// The later labels of the nodes of a past version: their current labels, or their labels at deletion. Read privileges
// apply to these labels too, so that reading the past cannot reveal a node that a label has hidden since.

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "graph/value/ids.h"

namespace graft::graph {

// Lists only the nodes whose labels differ from those of the past. Immutable once it is shared.
class LaterLabels {
 public:
  LaterLabels() = default;
  LaterLabels(const LaterLabels& other) {
    nodes_.reserve(other.nodes_.size());
    for (const auto& [id, labels] : other.nodes_) put(id, *labels);
  }
  LaterLabels& operator=(const LaterLabels&) = delete;

  // The labels of a node whose deletion is no longer in the history. Only a rule that covers all labels shows the node.
  static std::vector<LabelId> unknown() { return {kNoToken}; }
  static bool is_unknown(const std::vector<LabelId>& labels) { return !labels.empty() && labels.back() == kNoToken; }
  bool empty() const { return nodes_.empty(); }
  // Returns null if the node's labels have not changed since the past version.
  const std::vector<LabelId>* find(NodeId id) const {
    const auto found = nodes_.find(id);
    return found == nodes_.end() ? nullptr : found->second;
  }
  uint64_t bytes() const { return nodes_.capacity() * (sizeof(decltype(nodes_)::value_type) + 1); }

  void put(NodeId id, const std::vector<LabelId>& labels) { nodes_[id] = &*sets_.insert(labels).first; }
  void erase(NodeId id) { nodes_.erase(id); }

 private:
  std::set<std::vector<LabelId>> sets_;
  absl::flat_hash_map<NodeId, const std::vector<LabelId>*> nodes_;  // into sets_
};

}  // namespace graft::graph
