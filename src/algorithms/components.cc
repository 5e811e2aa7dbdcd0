#include "algorithms/components.h"

namespace graft::algorithms {

std::vector<Node> weak_components(Workers& workers, const Graph& graph, std::optional<double> threshold,
                                  std::span<const Node> joined) {
  DisjointSets sets(graph.nodes());
  for (Node v = 0; v < joined.size(); ++v) {
    WorkMeter::steps(1);
    sets.unite(v, joined[v]);
  }
  if (threshold) sets.unite_along(workers, graph, [least = *threshold](Node, Node, double w) { return w > least; });
  else sets.unite_along(workers, {graph.offsets, graph.targets, {}}, [](Node, Node, double) { return true; });
  return std::move(sets).roots();
}

Node number_parts(std::vector<Node>* parts) {
  std::vector<Node> number = filled<Node>(parts->size(), kNoNode);
  Node count = 0;
  for (Node& part : *parts) {
    WorkMeter::steps(1);
    if (number[part] == kNoNode) number[part] = count++;
    part = number[part];
  }
  return count;
}

void name_by_first_node(std::vector<Node>* parts) {
  std::vector<Node> first = filled<Node>(parts->size(), kNoNode);
  for (Node v = 0; v < parts->size(); ++v) {
    WorkMeter::steps(1);
    Node& name = first[(*parts)[v]];
    name = std::min(name, v);
    (*parts)[v] = name;
  }
}

// Boost.Graph's version needs one identity for both entries of a relationship, which the lists do not have.
Cuts find_cuts(const Graph& graph) {
  struct Visit {
    Node node;
    uint64_t edge;               // the next one
    Node low;                    // the least depth that its subtree has a relationship to
    bool passed_parent = false;  // a second entry for the parent is a parallel relationship
  };
  Cuts cuts{.articulates = filled<int64_t>(graph.nodes())};
  std::vector<Node> depth = filled<Node>(graph.nodes(), kNoNode);
  std::vector<Visit> path;
  const auto enter = [&](Node v) {
    depth[v] = static_cast<Node>(path.size());
    path.push_back({v, graph.offsets[v], depth[v]});
  };
  for (Node root = 0; root < graph.nodes(); ++root) {
    if (depth[root] == kNoNode) enter(root);
    for (size_t subtrees = 0; !path.empty();) {
      WorkMeter::steps(1);
      if (Visit& at = path.back(); at.edge < graph.offsets[at.node + 1]) {
        const Node w = graph.targets[at.edge++];
        if (depth[w] == kNoNode) enter(w);
        else if (depth[w] + 1 != depth[at.node] || std::exchange(at.passed_parent, true))
          at.low = std::min(at.low, depth[w]);
        continue;
      }
      const Visit child = path.back();
      path.pop_back();
      if (path.empty()) break;
      Visit& parent = path.back();
      parent.low = std::min(parent.low, child.low);
      if (child.low > depth[parent.node]) cuts.bridges.emplace_back(std::minmax(parent.node, child.node));
      if (parent.node == root ? ++subtrees > 1 : child.low >= depth[parent.node]) cuts.articulates[parent.node] = 1;
    }
  }
  return cuts;
}

}  // namespace graft::algorithms
