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

}  // namespace graft::algorithms
