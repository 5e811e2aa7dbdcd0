// The algorithms that Boost.Graph has, over an adapter for Graph. None of them recurses.

#include <boost/graph/astar_search.hpp>
#include <boost/graph/core_numbers.hpp>
#include <boost/graph/dijkstra_shortest_paths_no_color_map.hpp>
#include <boost/graph/sequential_vertex_coloring.hpp>
#include <boost/graph/strong_components.hpp>
#include <boost/iterator/counting_iterator.hpp>
#include <boost/iterator/transform_iterator.hpp>

#include "algorithms/components.h"
#include "algorithms/paths.h"

namespace graft::algorithms {
namespace adapter {

struct Edge {
  Node from = 0;
  uint64_t position = 0;
  bool operator==(const Edge&) const = default;
};
struct EdgeFrom {
  Node from = 0;
  Edge operator()(uint64_t position) const { return {from, position}; }
};

// Models VertexListGraph, IncidenceGraph and AdjacencyGraph.
struct BoostGraph {
  struct traversal_category : boost::vertex_list_graph_tag, boost::incidence_graph_tag, boost::adjacency_graph_tag {};
  using vertex_descriptor = Node;
  using edge_descriptor = Edge;
  using directed_category = boost::directed_tag;
  using edge_parallel_category = boost::allow_parallel_edge_tag;
  using vertex_iterator = boost::counting_iterator<Node>;
  using out_edge_iterator =
      boost::transform_iterator<EdgeFrom, boost::counting_iterator<uint64_t, boost::use_default, int64_t>, Edge, Edge>;
  using adjacency_iterator = std::span<const Node>::iterator;
  using vertices_size_type = size_t;
  using degree_size_type = uint64_t;
  static Node null_vertex() { return kNoNode; }

  const Graph& graph;
};

inline auto vertices(const BoostGraph& g) {
  return std::pair(BoostGraph::vertex_iterator(0), BoostGraph::vertex_iterator(g.graph.nodes()));
}
inline size_t num_vertices(const BoostGraph& g) { return g.graph.nodes(); }
inline uint64_t out_degree(Node v, const BoostGraph& g) { return g.graph.degree(v); }
// Every algorithm passes here for each node, so this is where it can be stopped.
inline auto out_edges(Node v, const BoostGraph& g) {
  WorkMeter::steps(g.graph.degree(v) + 1);
  return std::pair(BoostGraph::out_edge_iterator(g.graph.offsets[v], {v}),
                   BoostGraph::out_edge_iterator(g.graph.offsets[v + 1], {v}));
}
inline auto adjacent_vertices(Node v, const BoostGraph& g) {
  const std::span<const Node> list = g.graph.neighbours(v);
  return std::pair(list.begin(), list.end());
}
inline Node source(const Edge& e, const BoostGraph&) { return e.from; }
inline Node target(const Edge& e, const BoostGraph& g) { return g.graph.targets[e.position]; }

using Index = boost::typed_identity_property_map<Node>;
inline Index get(boost::vertex_index_t, const BoostGraph&) { return {}; }

constexpr double kInfinite = std::numeric_limits<double>::infinity();

struct Weights {
  using key_type = Edge;
  using value_type = double;
  using reference = double;
  using category = boost::readable_property_map_tag;
  const Graph* graph;
  const std::function<bool(uint64_t)>* avoids;  // null: none
};
inline double get(const Weights& w, const Edge& e) {
  return w.avoids != nullptr && (*w.avoids)(e.position) ? kInfinite : w.graph->weight(e.position);
}

// Boost.Graph's searches end early only by an exception from their visitor.
struct Enough {};

}  // namespace adapter
}  // namespace graft::algorithms

template <>
struct boost::property_map<graft::algorithms::adapter::BoostGraph, boost::vertex_index_t> {
  using type = graft::algorithms::adapter::Index;
  using const_type = type;
};

namespace graft::algorithms {

struct PathTree::Recorder : boost::default_astar_visitor {
  void discover_vertex(Node v, const adapter::BoostGraph&) const { tree->touched_.push_back(v); }
  void edge_relaxed(const adapter::Edge& e, const adapter::BoostGraph& g) const {
    tree->via_[target(e, g)] = e.position;
  }
  void examine_vertex(Node v, const adapter::BoostGraph&) const {
    tree->settled_.push_back(v);
    if (*enough != nullptr && (*enough)(v)) throw adapter::Enough();
  }
  PathTree* tree;
  const std::function<bool(Node)>* enough;
};

void PathTree::search(Node source, const std::function<bool(Node)>& enough,
                      const std::function<bool(uint64_t)>& avoids) {
  start_at(source);
  try {
    boost::dijkstra_shortest_paths_no_color_map_no_init(
        adapter::BoostGraph{graph_}, source, parent_.data(), distance_.data(),
        adapter::Weights{&graph_, avoids == nullptr ? nullptr : &avoids}, adapter::Index(), std::less<>(),
        std::plus<>(), adapter::kInfinite, 0.0, Recorder{{}, this, &enough});
  } catch (const adapter::Enough&) {
    return;
  }
}

bool PathTree::search_toward(Node source, Node target, const std::function<double(Node)>& remaining) {
  start_at(source);
  std::vector<double> estimate = filled<double>(graph_.nodes(), adapter::kInfinite);
  std::vector<boost::default_color_type> colour = filled(graph_.nodes(), boost::white_color);
  estimate[source] = remaining(source);
  const std::function<bool(Node)> arrived = [target](Node v) { return v == target; };
  try {
    boost::astar_search_no_init(adapter::BoostGraph{graph_}, source, remaining, Recorder{{}, this, &arrived},
                                parent_.data(), estimate.data(), distance_.data(), adapter::Weights{&graph_, nullptr},
                                colour.data(), adapter::Index(), std::less<>(), std::plus<>(), adapter::kInfinite, 0.0);
  } catch (const adapter::Enough&) {
    return distance_[target] < adapter::kInfinite;
  }
  return false;
}

std::vector<Node> strong_components(const Graph& graph) {
  std::vector<Node> component = filled<Node>(graph.nodes());
  if (component.empty()) return component;
  boost::strong_components(adapter::BoostGraph{graph}, component.data());
  name_by_first_node(&component);
  return component;
}

std::vector<uint64_t> core_numbers(const Graph& graph) {
  std::vector<uint64_t> core = filled<uint64_t>(graph.nodes());
  adapter::BoostGraph adapted{graph};
  if (!core.empty()) boost::core_numbers(adapted, core.data());
  return core;
}

std::vector<Node> greedy_colours(const Graph& graph) {
  std::vector<Node> colour = filled<Node>(graph.nodes());
  if (!colour.empty()) boost::sequential_vertex_coloring(adapter::BoostGraph{graph}, adapter::Index(), colour.data());
  return colour;
}

}  // namespace graft::algorithms
