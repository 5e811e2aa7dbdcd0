#pragma once

// What has become of the nodes of a past version: their labels today, or when they were deleted. Rules for reading
// apply to these too, so that the past does not show what a label has hidden since.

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

  // For a node whose deletion has left the history. Only a rule that covers all labels shows it.
  static std::vector<LabelId> unknown() { return {kNoToken}; }
  static bool is_unknown(const std::vector<LabelId>& labels) { return !labels.empty() && labels.back() == kNoToken; }
  bool empty() const { return nodes_.empty(); }
  // Null: they are those of the past.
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
