#pragma once

#include <map>
#include <span>
#include <tuple>
#include <vector>

#include "graph/read/view.h"

namespace graft::cypher {

// Estimates the shape of the graph from small samples, where averages mislead: paths, skew and the values of a
// property. The samples are deterministic, hold only entities that the user may read, and add nothing to a read set.
class GraphSampler {
 public:
  struct Step {
    graph::Direction direction = graph::Direction::kBoth;
    std::vector<graph::TypeId> types;  // empty: any type
    auto operator<=>(const Step&) const = default;
  };
  struct Paths {  // for each start node
    double visited = 0, found = 0;
  };

  explicit GraphSampler(const graph::GraphView& view) : view_(view.unrecorded()) {}

  // Here and below, the label kNoToken stands for all nodes. A random walk stands for as many paths as it had choices
  // (Knuth, "Estimating the efficiency of backtrack programs", 1975).
  Paths paths(graph::LabelId from, const Step& step, uint64_t min, uint64_t max, graph::LabelId to);
  double paths_from(graph::NodeId node, const Step& step, uint64_t max);  // like Paths::visited
  // The same for a node at which such paths from other nodes end. Most of them end at nodes with many paths, such as
  // the root of a tree.
  double paths_on_arrival(graph::LabelId from, const Step& step, uint64_t max);
  // The mean degree by `onward` of the nodes with the label, each weighted by its degree by `back`. Rows that arrive
  // over relationships meet hubs more often than a scan does. `back` has at most one type.
  std::optional<double> degree_on_arrival(graph::LabelId label, const Step& back, const Step& onward);
  // The mean degree by `onward` of the node's neighbours with the label; 0 if it has none.
  double degree_of_neighbours(graph::NodeId node, const Step& step, graph::LabelId label, const Step& onward);
  double distinct_values(graph::EntityKind entity, uint32_t label_or_type, graph::PropertyKeyId key, double population);

 private:
  const std::vector<uint64_t>& sample(graph::EntityKind entity, uint32_t label_or_type);
  bool has_label(graph::NodeId node, graph::LabelId label) const {
    return label == graph::kNoToken || view_.has_label(node, label);
  }
  // The mean of one walk from each start.
  Paths walk_paths(std::span<const uint64_t> starts, const Step& step, uint64_t min, uint64_t max, graph::LabelId to);
  // Moves to a random neighbour, and returns the number of neighbours.
  uint64_t walk(const Step& step, graph::NodeId* node, graph::RelationshipId* relationship);

  const graph::GraphView view_;
  uint64_t random_ = 0;
  std::map<std::pair<graph::EntityKind, uint32_t>, std::vector<uint64_t>> samples_;
  std::map<std::tuple<graph::LabelId, Step, uint64_t, uint64_t, graph::LabelId>, Paths> paths_;
  std::map<std::tuple<graph::LabelId, Step, uint64_t>, double> paths_on_arrival_;
  std::map<std::tuple<graph::LabelId, Step, Step>, std::optional<double>> degrees_;
  std::map<std::tuple<graph::EntityKind, uint32_t, graph::PropertyKeyId>, double> values_;
};

}  // namespace graft::cypher
