#include "algorithms/triangles.h"

#include <atomic>
#include <iterator>

namespace graft::algorithms {
namespace {

// Keeps each pair of neighbours once, in the list of the one with the lower degree. Then no list is longer than the
// square root of the graph's size (Schank and Wagner 2005).
Adjacency toward_higher_degree(Workers& workers, const Graph& graph, uint64_t max_degree) {
  const std::vector<Node> rank = tabulate<Node>(graph.nodes(), [&](size_t v) {
    const uint64_t degree = graph.degree(static_cast<Node>(v));
    return degree > max_degree ? 0 : std::min<uint64_t>(degree, kNoNode);
  });
  const bool weighted = !graph.weights.empty();
  const auto fill = [&](const Chunk& chunk, Adjacency* part) {
    size_t kept = 0;
    part->targets.resize(graph.offsets[chunk.end] - graph.offsets[chunk.begin]);
    if (weighted) part->columns[0].resize(part->targets.size());
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      const uint64_t own = rank[v] == 0 ? ~uint64_t{0} : uint64_t{rank[v]} << 32 | v;
      Node previous = kNoNode;
      graph.for_edges(v, [&](Node w, double weight) {
        part->targets[kept] = w;
        if (weighted) part->columns[0][kept] = weight;
        const bool higher = (uint64_t{rank[w]} << 32 | w) > own, first = std::exchange(previous, w) != w;
        kept += static_cast<size_t>(higher) & static_cast<size_t>(first);
      });
      part->offsets.push_back(kept);
    }
    part->targets.resize(kept);
    if (weighted) part->columns[0].resize(kept);
  };
  return build_lists(workers, graph.nodes(), kChunkNodes, weighted ? 1 : 0, graph.targets.size() / 2, fill);
}

struct TriangleMarks {
  explicit TriangleMarks(Node nodes) : place(filled<Node>(nodes)) {}
  std::vector<Node> place;     // 1 + the node's position in the current list, or 0 if the node is absent
  std::vector<int64_t> found;  // by position
};

// For each node, the sum over its triangles of the weight of the side opposite to it. Weights are small integers.
std::vector<int64_t> sum_opposite_sides(Workers& workers, const Graph& graph, uint64_t max_degree) {
  constexpr Node kTriangleChunk = 256, kPrefetchAhead = 4;
  const Adjacency lists = toward_higher_degree(workers, graph, max_degree);
  const Graph up = lists.graph();
  std::vector<int64_t> sums = filled<int64_t>(graph.nodes());
  const auto add = [&](Node v, int64_t sum) {
    if (sum != 0) std::atomic_ref(sums[v]).fetch_add(sum, std::memory_order_relaxed);
  };
  const auto side = [&](uint64_t edge) { return up.weights.empty() ? 1 : static_cast<int64_t>(up.weights[edge]); };
  const auto close_triangles = [&](Node u, TriangleMarks& marks) {
    const std::span<const Node> list = up.neighbours(u);
    if (list.size() < 2) return;
    Node* const place = marks.place.data();
    marks.found.assign(list.size(), 0);
    for (Node i = 0; i < list.size(); ++i) place[list[i]] = i + 1;
    const uint64_t first = up.offsets[u];
    int64_t own = 0;
    for (Node i = 0; i < list.size(); ++i) {
      if (const uint64_t ahead = first + i + kPrefetchAhead; ahead < up.targets.size())
        __builtin_prefetch(up.targets.data() + up.offsets[up.targets[ahead]]);
      for (const Node& w : up.neighbours(list[i])) {
        if (place[w] == 0) continue;
        own += side(static_cast<uint64_t>(&w - up.targets.data()));
        marks.found[i] += side(first + place[w] - 1);
        marks.found[place[w] - 1] += side(first + i);
      }
    }
    add(u, own);
    for (Node i = 0; i < list.size(); ++i) {
      place[list[i]] = 0;
      add(list[i], marks.found[i]);
    }
  };
  PerThread<TriangleMarks> marks(workers);
  workers.for_chunks(
      graph.nodes(), kTriangleChunk,
      [&](const Chunk& chunk) {
        for (Node u = chunk.begin; u < chunk.end; ++u) close_triangles(u, marks.get(chunk, graph.nodes()));
      },
      [&](size_t number) { workers.progress(static_cast<double>(number) * kTriangleChunk / graph.nodes()); });
  return sums;
}

// `pairs_each` is the number of ordered pairs of neighbours that one unit of `links` connects.
std::vector<double> connected_share(const Graph& graph, std::span<const int64_t> links, double pairs_each) {
  return tabulate<double>(graph.nodes(), [&](size_t v) {
    double neighbours = 0;
    Node previous = kNoNode;
    for (const Node w : graph.neighbours(static_cast<Node>(v)))
      neighbours += std::exchange(previous, w) != w && w != v ? 1 : 0;
    return neighbours < 2 ? 0 : pairs_each * static_cast<double>(links[v]) / (neighbours * (neighbours - 1));
  });
}

}  // namespace

std::vector<int64_t> count_triangles(Workers& workers, const Graph& graph, uint64_t max_degree) {
  std::vector<int64_t> counts = sum_opposite_sides(workers, {graph.offsets, graph.targets, {}}, max_degree);
  for (Node v = 0; v < graph.nodes(); ++v) {
    if (graph.degree(v) > max_degree) counts[v] = -1;
  }
  return counts;
}

TriangleCursor::TriangleCursor(Workers& workers, const Graph& graph, uint64_t max_degree)
    : lists_(toward_higher_degree(workers, graph, max_degree)) {}

bool TriangleCursor::next(std::array<Node, 3>* corners) {
  const Graph up = lists_.graph();
  for (; thirds_.empty(); ++edge_) {
    if (edge_ == up.targets.size()) return false;
    while (up.offsets[first_ + 1] == edge_) ++first_;
    std::ranges::set_intersection(up.neighbours(first_), up.neighbours(up.targets[edge_]), std::back_inserter(thirds_));
  }
  *corners = {first_, up.targets[edge_ - 1], thirds_.back()};
  thirds_.pop_back();
  std::ranges::sort(*corners);
  return true;
}

std::vector<double> clustering_coefficients(const Graph& graph, std::span<const int64_t> triangles) {
  return connected_share(graph, triangles, 2);
}

std::vector<double> directed_clustering_coefficients(Workers& workers, const Graph& graph) {
  const Graph plain{graph.offsets, graph.targets, {}};
  Adjacency outgoing = united(workers, graph.nodes(), {&plain, 1});
  outgoing.merge_parallel({});
  outgoing.columns.push_back(filled<double>(outgoing.targets.size(), 1));
  const Adjacency incoming = transposed(outgoing.graph());
  const Graph directions[] = {outgoing.graph(), incoming.graph()};
  Adjacency both = united(workers, graph.nodes(), directions);  // a pair's weight: in how many directions it is joined
  constexpr Aggregation kAdd[] = {Aggregation::kSum};
  both.merge_parallel(kAdd);
  return connected_share(both.graph(), sum_opposite_sides(workers, both.graph(), ~uint64_t{0}), 1);
}

}  // namespace graft::algorithms
