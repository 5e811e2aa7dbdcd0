#include "algorithms/paths.h"

#include <deque>
#include <limits>
#include <set>

#include "base/check.h"

namespace graft::algorithms {
namespace {

struct Deviation {
  Path path;
  size_t spur = 0;  // the position at which this path leaves the path from which it was derived
  bool operator<(const Deviation& other) const {
    if (path.costs.back() != other.path.costs.back()) return path.costs.back() < other.path.costs.back();
    return path.edges < other.path.edges;
  }
};

Path spliced(const Graph& graph, const Path& root, size_t spur, const Path& rest) {
  Path path = root;
  path.nodes.resize(spur + 1);
  path.costs.resize(spur + 1);
  path.edges.resize(spur);
  WorkMeter::steps(root.nodes.size() + rest.nodes.size());
  for (const uint64_t edge : rest.edges) {
    path.edges.push_back(edge);
    path.nodes.push_back(graph.targets[edge]);
    path.costs.push_back(path.costs.back() + graph.weight(edge));
  }
  return path;
}

}  // namespace

PathTree::PathTree(const Graph& graph)
    : graph_(graph),
      distance_(filled<double>(graph.nodes(), std::numeric_limits<double>::infinity())),
      parent_(filled<Node>(graph.nodes())),
      via_(filled<uint64_t>(graph.nodes())) {}

void PathTree::start_at(Node source) {
  for (const Node v : touched_) distance_[v] = std::numeric_limits<double>::infinity();
  touched_.assign(1, source);
  settled_.clear();
  source_ = source;
  distance_[source] = 0;
}

Path PathTree::path_to(Node v) const {
  Path path{{v}, {}, {0}};
  for (; v != source_; v = parent_[v]) {
    WorkMeter::steps(1);
    path.edges.push_back(via_[v]);
    path.nodes.push_back(parent_[v]);
  }
  std::ranges::reverse(path.nodes);
  std::ranges::reverse(path.edges);
  for (const uint64_t edge : path.edges) path.costs.push_back(path.costs.back() + graph_.weight(edge));
  return path;
}

std::vector<Path> shortest_simple_paths(Workers& workers, const Graph& graph, Node source, Node target, uint64_t k) {
  PathTree tree(graph);
  const auto is_target = [&](Node v) { return v == target; };
  std::set<Deviation> candidates;
  tree.search(source, is_target);
  if (tree.settled().back() == target) candidates.insert({tree.path_to(target)});
  std::vector<Path> found;
  std::vector<uint8_t> on_root = filled<uint8_t>(graph.nodes());
  std::set<uint64_t> taken;  // by the paths found so far, behind the same root
  const auto avoids = [&](uint64_t edge) { return on_root[graph.targets[edge]] != 0 || taken.contains(edge); };
  const auto can_leave = [&](Node v) {
    for (uint64_t edge = graph.offsets[v]; edge < graph.offsets[v + 1]; ++edge) {
      if (!avoids(edge)) return true;
    }
    return false;
  };
  while (!candidates.empty()) {
    Deviation next = std::move(candidates.extract(candidates.begin()).value());
    const Path& last = found.emplace_back(std::move(next.path));
    if (found.size() >= k) break;
    workers.progress(static_cast<double>(found.size()) / static_cast<double>(k));
    std::vector<Node> sharing = all_nodes(static_cast<Node>(found.size()));
    for (size_t i = 0; i < last.edges.size(); ++i) {
      WorkMeter::steps(sharing.size() + graph.degree(last.nodes[i]));
      on_root[last.nodes[i]] = 1;
      taken.clear();
      for (const Node p : sharing) taken.insert(found[p].edges[i]);
      if (i >= next.spur && can_leave(last.nodes[i])) {  // earlier spurs have been tried (Lawler 1972)
        tree.search(last.nodes[i], is_target, avoids);
        if (tree.settled().back() == target) candidates.insert({spliced(graph, last, i, tree.path_to(target)), i});
        if (candidates.size() > k - found.size()) candidates.erase(std::prev(candidates.end()));
      }
      std::erase_if(sharing, [&](Node p) { return found[p].edges[i] != last.edges[i]; });
    }
    for (const Node v : last.nodes) on_root[v] = 0;
  }
  return found;
}

std::vector<Node> traverse(const Graph& graph, Traversal order, Node source, std::span<const Node> targets,
                           uint64_t max_depth) {
  std::vector<uint8_t> seen = filled<uint8_t>(graph.nodes());
  std::vector<Node> visited;
  std::deque<std::pair<Node, Node>> open{{source, 0}};  // with their depths
  seen[source] = 1;
  while (!open.empty()) {
    const auto [v, depth] = order == Traversal::kBreadthFirst ? open.front() : open.back();
    order == Traversal::kBreadthFirst ? open.pop_front() : open.pop_back();
    visited.push_back(v);
    WorkMeter::steps(1);
    if (std::ranges::binary_search(targets, v)) break;
    if (depth >= max_depth) continue;
    for (const Node w : graph.neighbours(v)) {
      if (std::exchange(seen[w], 1) == 0) open.emplace_back(w, depth + 1);
    }
  }
  return visited;
}

Adjacency collapse_paths(Workers& workers, std::span<const Graph> steps, bool loops) {
  GRAFT_CHECK(!steps.empty());
  const Node nodes = steps[0].nodes();
  PerThread<std::vector<Node>> marks(workers);
  return build_lists(workers, nodes, 256, 0, 0, [&](const Chunk& chunk, Adjacency* part) {
    std::vector<Node>& seen_by = marks.get(chunk);
    if (seen_by.empty()) seen_by = filled<Node>(nodes, kNoNode);
    std::vector<Node> level, next;
    for (Node source = chunk.begin; source < chunk.end; ++source) {
      if (!loops) seen_by[source] = source;
      level.assign(1, source);
      for (size_t i = 0; i < steps.size() && !level.empty(); ++i) {
        next.clear();
        for (const Node v : level) {
          for (const Node w : steps[i].neighbours(v)) {
            if (std::exchange(seen_by[w], source) != source) next.push_back(w);
          }
        }
        level.swap(next);
      }
      part->targets.insert(part->targets.end(), level.begin(), level.end());
      part->end_list();
    }
    part->sort_lists();
  });
}

}  // namespace graft::algorithms
