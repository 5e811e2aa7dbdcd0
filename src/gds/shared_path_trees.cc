#include "gds/shared_path_trees.h"

#include <algorithm>

namespace graft::cypher::gds {
namespace {

// A repeated search settles this many times as many nodes as the last one. So all searches from a source together cost
// a constant factor more than the longest one.
constexpr size_t kTreeGrowth = 8;
constexpr uint64_t kBudgetPerKeptByte = 4;

std::vector<Node> settled_targets(const algorithms::PathTree& tree, std::span<const Node> targets) {
  if (targets.size() == 1 && tree.distance(targets[0]) < tree.distance(tree.settled().back())) return {targets[0]};
  std::vector<Node> found;
  if (targets.size() == 1 && tree.distance(targets[0]) > tree.distance(tree.settled().back())) return found;
  WorkMeter::steps(tree.settled().size());
  for (const Node v : tree.settled())
    if (std::ranges::binary_search(targets, v)) found.push_back(v);
  return found;
}

}  // namespace

std::shared_ptr<SharedPathTrees> SharedPathTrees::of(const Input& in) {
  if (in.selection.is_for_one_call()) return std::make_shared<SharedPathTrees>(in);
  LibraryStates& states = in.selection.query().library_states();
  std::shared_ptr<SharedPathTrees> kept = states.get<SharedPathTrees>();
  if (kept == nullptr || !kept->selection_.is_same(in.selection)) {
    kept = std::make_shared<SharedPathTrees>(in);
    states.set(kept);
  }
  return kept;
}

// The rows may also come target by target, so a source that comes back gets a tree of its own while memory allows.
SharedPathTrees::Search& SharedPathTrees::search_for(Node source) {
  if (latest_.source == source) return latest_;
  const auto [known, is_new] = by_source_.try_emplace(source);
  if (known->second.tree != nullptr) return known->second;
  const StatementMemory& memory = selection_.query().memory();
  const uint64_t bytes = kBytesPerNode * graph_.nodes();
  if (is_new || (kept_bytes_ + bytes) * kBudgetPerKeptByte > memory.budget() || !memory.can_grow(bytes)) return latest_;
  kept_bytes_ += bytes;
  return known->second;
}

SharedPathTrees::Found SharedPathTrees::search(Node source, std::span<const Node> sorted_targets) {
  Search& search = search_for(source);
  size_t least_settled = 0;
  if (search.source == source) {
    std::vector<Node> found = settled_targets(*search.tree, sorted_targets);
    if (search.is_complete || found.size() == sorted_targets.size()) return {search.tree, std::move(found)};
    least_settled = kTreeGrowth * search.tree->settled().size();
  }
  search.source = kNoNode;
  // The rows of an earlier call may still be reading the tree.
  if (search.tree.use_count() != 1) search.tree = std::make_shared<algorithms::PathTree>(graph_);
  std::vector<Node> found;
  search.tree->search(source, [&](Node v) {
    if (std::ranges::binary_search(sorted_targets, v)) found.push_back(v);
    search.is_complete = found.size() < sorted_targets.size() || search.tree->settled().size() < least_settled;
    return !search.is_complete;
  });
  search.source = source;
  return {search.tree, std::move(found)};
}

}  // namespace graft::cypher::gds
