#pragma once

// A statement often calls Dijkstra's search once for each pair of a source and a target. The searches from one source
// settle the same nodes in the same order, so one tree answers them all, with the same results.

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "algorithms/paths.h"
#include "gds/algorithm.h"

namespace graft::cypher::gds {

class SharedPathTrees {
 public:
  static constexpr uint64_t kBytesPerNode = 40;  // of one tree

  // The statement's trees for the input's selection. A call with another selection replaces those trees.
  static std::shared_ptr<SharedPathTrees> of(const Input& in);
  explicit SharedPathTrees(const Input& in) : selection_(in.selection), graph_(selection_.outgoing(in.workers)) {}

  struct Found {
    std::shared_ptr<const algorithms::PathTree> tree;  // valid as long as this object
    std::vector<Node> targets;                         // the reachable ones, nearest first
  };
  Found search(Node source, std::span<const Node> sorted_targets);

 private:
  struct Search {
    std::shared_ptr<algorithms::PathTree> tree;
    Node source = kNoNode;  // kNoNode: the tree is not valid
    bool is_complete = false;
  };
  Search& search_for(Node source);

  Selection selection_;  // keeps graph_ alive
  const algorithms::Graph graph_;
  Search latest_;
  absl::flat_hash_map<Node, Search> by_source_;  // all sources so far; only those that have come back have a tree
  uint64_t kept_bytes_ = 0;
};

}  // namespace graft::cypher::gds
