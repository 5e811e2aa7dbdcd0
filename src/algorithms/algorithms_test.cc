// The kernels against their definitions on small random graphs, on extreme shapes, and with many threads.

#include <gtest/gtest.h>

#include <bit>
#include <cmath>
#include <map>
#include <numeric>
#include <set>

#include "algorithms/centrality.h"
#include "algorithms/communities.h"
#include "algorithms/components.h"
#include "algorithms/embeddings.h"
#include "algorithms/kmeans.h"
#include "algorithms/paths.h"
#include "algorithms/similarity.h"
#include "algorithms/trees.h"
#include "algorithms/triangles.h"
#include "algorithms/walks.h"
#include "env/posix/clock.h"
#include "env/posix/thread_runner.h"

namespace graft::algorithms {
namespace {

constexpr double kFar = std::numeric_limits<double>::infinity();
using Matrix = std::vector<std::vector<double>>;

void link(EdgeList* edges, Node from, Node to) {
  edges->sources.push_back(from);
  edges->targets.push_back(to);
}

// With loops, parallel relationships and isolated nodes. Weights are 1 to 3, so that paths tie.
EdgeList random_edges(Node nodes, size_t count, uint64_t seed, bool weighted) {
  SplitMix random(seed, 0);
  EdgeList edges;
  edges.columns.resize(weighted ? 1 : 0);
  for (size_t e = 0; e < count; ++e) {
    const Node from = random.below(nodes);
    link(&edges, from, random.below(nodes));
    if (weighted) edges.columns[0].push_back(1 + random.below(3));
  }
  return edges;
}

// A node's group is its number modulo `groups`.
EdgeList planted_edges(Node nodes, Node groups) {
  SplitMix random(7, 0);
  EdgeList edges;
  edges.columns.resize(1);
  for (Node e = 0; e < 8 * nodes; ++e) {
    const Node from = e % nodes;
    link(&edges, from,
         random.below(10) == 0 ? random.below(nodes) : random.below(nodes / groups) * groups + from % groups);
    edges.columns[0].push_back(0.5 + random.fraction());
  }
  return edges;
}

Matrix all_distances(const Graph& g) {
  Matrix d(g.nodes(), std::vector<double>(g.nodes(), kFar));
  for (Node v = 0; v < g.nodes(); ++v) {
    g.for_edges(v, [&](Node w, double weight) { d[v][w] = std::min(d[v][w], weight); });
    d[v][v] = 0;
  }
  for (Node k = 0; k < g.nodes(); ++k)
    for (Node a = 0; a < g.nodes(); ++a)
      for (Node b = 0; b < g.nodes(); ++b) d[a][b] = std::min(d[a][b], d[a][k] + d[k][b]);
  return d;
}

std::set<Node> neighbour_set(const Graph& g, Node v) {
  const std::span<const Node> list = g.neighbours(v);
  std::set<Node> set(list.begin(), list.end());
  set.erase(v);
  return set;
}

double modularity_of(const Graph& g, const std::vector<Node>& community) {
  std::map<Node, double> volume;
  double whole = 0, inside = 0;
  for (Node v = 0; v < g.nodes(); ++v) {
    g.for_edges(v, [&](Node w, double weight) {
      whole += weight;
      volume[community[v]] += weight;
      inside += community[v] == community[w] ? weight : 0;
    });
  }
  for (const auto& entry : volume) inside -= entry.second * entry.second / whole;
  return inside / whole;
}

class OnRandomGraphs : public testing::TestWithParam<uint64_t> {
 protected:
  static constexpr Node kNodes = 70;  // more than one chunk of sources
  const EdgeList edges_ = random_edges(kNodes, 40 + 35 * GetParam(), GetParam(), GetParam() % 2 == 1);
  const Adjacency directed_ = from_edges(kNodes, edges_, false), undirected_ = from_edges(kNodes, edges_, true);
  const Adjacency incoming_ = transposed(directed_.graph());
  const Graph out_ = directed_.graph(), in_ = incoming_.graph(), both_ = undirected_.graph();
  Workers workers_;
};

TEST_P(OnRandomGraphs, ListsAreSortedAndCanBeUnited) {
  const Graph parts[] = {out_, in_};
  const Adjacency joined = united(workers_, kNodes, parts);
  EXPECT_EQ(joined.offsets, undirected_.offsets);
  EXPECT_EQ(joined.targets, undirected_.targets);
  for (Node v = 0; v < kNodes; ++v) EXPECT_TRUE(std::ranges::is_sorted(both_.neighbours(v)));
  EXPECT_EQ(weighted_degrees(workers_, joined.graph()), weighted_degrees(workers_, both_));
}

TEST_P(OnRandomGraphs, PageRankSolvesItsEquation) {
  const Ranks ranks = page_rank(workers_, out_, in_, {.iterations = 1000, .tolerance = 1e-13});
  const std::vector<double> degree = weighted_degrees(workers_, out_);
  std::vector<double> expected(kNodes, 0.15);
  for (Node v = 0; v < kNodes; ++v)
    out_.for_edges(v, [&](Node w, double weight) { expected[w] += 0.85 * ranks.scores[v] * weight / degree[v]; });
  EXPECT_TRUE(ranks.converged);
  for (Node v = 0; v < kNodes; ++v) EXPECT_NEAR(ranks.scores[v], expected[v], 1e-9);
}

TEST_P(OnRandomGraphs, BetweennessCountsShortestPaths) {
  const Matrix d = all_distances(out_);
  Matrix paths(kNodes, std::vector<double>(kNodes));
  for (Node s = 0; s < kNodes; ++s) {
    std::vector<Node> order = all_nodes(kNodes);
    std::ranges::sort(order, {}, [&](Node v) { return d[s][v]; });
    paths[s][s] = 1;
    for (const Node v : order)
      out_.for_edges(v, [&](Node w, double weight) { paths[s][w] += d[s][v] + weight == d[s][w] ? paths[s][v] : 0; });
  }
  const std::vector<double> scores = betweenness(workers_, out_, all_nodes(kNodes));
  for (Node v = 0; v < kNodes; ++v) {
    double expected = 0;
    for (Node s = 0; s < kNodes; ++s)
      for (Node t = 0; t < kNodes; ++t)
        if (s != v && t != v && d[s][t] < kFar && d[s][v] + d[v][t] == d[s][t])
          expected += paths[s][v] * paths[v][t] / paths[s][t];
    EXPECT_NEAR(scores[v], expected, 1e-8);
  }
}

TEST_P(OnRandomGraphs, ClosenessAndComponentsFollowTheDistances) {
  const Matrix d = all_distances(directed_.graph(Adjacency::kNoColumn)), either = all_distances(both_);
  const std::vector<double> plain = closeness(workers_, out_, Closeness::kPlain);
  const std::vector<double> harmonic = closeness(workers_, out_, Closeness::kHarmonic);
  const std::vector<Node> weak = weak_components(workers_, out_), strong = strong_components(out_);
  for (Node v = 0; v < kNodes; ++v) {
    double count = 0, sum = 0, inverses = 0;
    Node first_weak = v, first_strong = v;
    for (Node s = 0; s < kNodes; ++s) {
      if (either[s][v] < kFar) first_weak = std::min(first_weak, s);
      if (s == v || d[s][v] == kFar) continue;
      if (d[v][s] < kFar) first_strong = std::min(first_strong, s);
      count += 1, sum += d[s][v], inverses += 1 / d[s][v];
    }
    EXPECT_NEAR(plain[v], count == 0 ? 0 : count / sum, 1e-12);
    EXPECT_NEAR(harmonic[v], inverses / (kNodes - 1), 1e-12);
    EXPECT_EQ(weak[v], first_weak);
    EXPECT_EQ(strong[v], first_strong);
  }
}

TEST_P(OnRandomGraphs, SearchesFindTheDistances) {
  const Matrix d = all_distances(out_);
  PathTree tree(out_);
  for (Node s = 0; s < kNodes; ++s) {
    tree.search(s);
    EXPECT_EQ(std::ssize(tree.settled()), kNodes - std::ranges::count(d[s], kFar));
    EXPECT_EQ(traverse(out_, Traversal::kDepthFirst, s, {}, kNodes).size(), tree.settled().size());
    for (const Node t : tree.settled()) EXPECT_EQ(tree.path_to(t).costs.back(), d[s][t]);
    const Node t = (s * 7 + 3) % kNodes;
    const bool found = tree.search_toward(s, t, [&](Node v) { return d[v][t] < kFar ? d[v][t] / 2 : 0; });
    EXPECT_EQ(found ? tree.path_to(t).costs.back() : kFar, d[s][t]);
  }
}

TEST_P(OnRandomGraphs, YenListsTheCheapestSimplePaths) {
  const Adjacency small = from_edges(8, random_edges(8, 30, GetParam(), true), false);
  std::vector<double> expected, costs;
  const std::function<void(Node, uint32_t, double)> walk = [&](Node v, uint32_t seen, double cost) {
    if (v == 7) return expected.push_back(cost);
    small.graph().for_edges(v, [&](Node w, double weight) {
      if ((seen >> w & 1) == 0) walk(w, seen | 1U << w, cost + weight);
    });
  };
  walk(0, 1, 0);
  std::ranges::sort(expected);
  expected.resize(std::min<size_t>(expected.size(), 25));
  std::set<std::vector<uint64_t>> different;
  for (const Path& path : shortest_simple_paths(workers_, small.graph(), 0, 7, 25)) {
    costs.push_back(path.costs.back());
    different.insert(path.edges);
  }
  EXPECT_EQ(costs, expected);
  EXPECT_EQ(different.size(), expected.size());
}

TEST_P(OnRandomGraphs, TrianglesAndCores) {
  const std::vector<int64_t> triangles = count_triangles(workers_, both_);
  const std::vector<double> directed = directed_clustering_coefficients(workers_, out_);
  for (Node v = 0; v < kNodes; ++v) {
    const std::set<Node> around = neighbour_set(both_, v);
    size_t either = 0, forward = 0;
    for (const Node a : around)
      for (const Node b : around)
        either += neighbour_set(both_, a).count(b), forward += neighbour_set(out_, a).count(b);
    EXPECT_EQ(2 * triangles[v], static_cast<int64_t>(either));
    EXPECT_NEAR(directed[v] * static_cast<double>(around.size() * (around.size() - 1)), static_cast<double>(forward),
                1e-9);
  }
  std::vector<uint64_t> expected(kNodes);
  std::vector<bool> left(kNodes, true);
  for (uint64_t k = 1; std::ranges::count(left, true) > 0; ++k) {
    for (Node i = 0; i < kNodes * kNodes; ++i) {
      const auto degree = std::ranges::count_if(both_.neighbours(i % kNodes), [&](Node w) -> bool { return left[w]; });
      if (static_cast<uint64_t>(degree) < k) left[i % kNodes] = false;
    }
    for (Node v = 0; v < kNodes; ++v) expected[v] = left[v] ? k : expected[v];
  }
  EXPECT_EQ(core_numbers(both_), expected);
}

TEST_P(OnRandomGraphs, LabelsPropagateAsInAPlainLoop) {
  std::vector<Node> expected = all_nodes(kNodes);
  for (Node i = 0; i < 10 * kNodes; ++i) {
    std::map<Node, double> votes;
    out_.for_edges(i % kNodes, [&](Node w, double weight) { votes[expected[w]] += weight; });
    if (!votes.empty())
      expected[i % kNodes] = std::ranges::max_element(votes, {}, &std::pair<const Node, double>::second)->first;
  }
  EXPECT_EQ(propagate_labels(workers_, out_, in_, all_nodes(kNodes), {}).labels, expected);
}

TEST_P(OnRandomGraphs, CommunitiesAreConnectedAndHaveTheirModularity) {
  for (const bool refine : {false, true}) {
    const Communities found = maximise_modularity(workers_, both_, {.refine = refine, .keep_levels = true});
    ASSERT_EQ(found.levels.size(), found.modularities.size());
    EXPECT_TRUE(std::ranges::is_sorted(found.modularities));
    for (size_t level = 0; level < found.levels.size(); ++level) {
      const std::vector<Node>& community = found.levels[level];
      EXPECT_NEAR(found.modularities[level], modularity_of(both_, community), 1e-12);
      DisjointSets sets(kNodes);
      sets.unite_along(workers_, both_, [&](Node v, Node w, double) { return community[v] == community[w]; });
      EXPECT_EQ(std::move(sets).roots(), community);
    }
  }
}

TEST_P(OnRandomGraphs, SimilarNeighbourhoodsAreTheBestOfAllPairs) {
  for (const double cutoff : {0.0, 0.1}) {
    const Adjacency found =
        similar_neighbourhoods(workers_, directed_.graph(Adjacency::kNoColumn), {.cutoff = cutoff, .per_node = 3})
            .lists;
    for (Node v = 0; v < kNodes; ++v) {
      std::vector<std::pair<double, Node>> expected, actual;
      const std::set<Node> own = neighbour_set(out_, v);
      for (Node w = 0; w < kNodes && !own.empty(); ++w) {
        std::set<Node> all = neighbour_set(out_, w);
        const size_t other = all.size();
        all.insert(own.begin(), own.end());
        const double score = static_cast<double>(own.size() + other - all.size()) / static_cast<double>(all.size());
        if (w != v && other > 0 && score >= cutoff) expected.emplace_back(-score, w);
      }
      std::ranges::sort(expected);
      expected.resize(std::min<size_t>(expected.size(), 3));
      found.graph().for_edges(v, [&](Node w, double score) { actual.emplace_back(-score, w); });
      EXPECT_EQ(actual, expected);
    }
  }
}

TEST_P(OnRandomGraphs, CutsAreWhatSplitsAComponent) {
  const auto parts_without = [&](size_t edge, Node node) {
    DisjointSets sets(kNodes);
    for (size_t e = 0; e < edges_.sources.size(); ++e) {
      if (e != edge && edges_.sources[e] != node && edges_.targets[e] != node)
        sets.unite(edges_.sources[e], edges_.targets[e]);
    }
    std::vector<Node> parts = std::move(sets).roots();
    return number_parts(&parts) - (node == kNoNode ? 0 : 1);
  };
  const size_t none = edges_.sources.size();
  const Node whole = parts_without(none, kNoNode);
  const Cuts cuts = find_cuts(undirected_.graph());
  for (Node v = 0; v < kNodes; ++v) EXPECT_EQ(cuts.articulates[v] == 1, parts_without(none, v) > whole) << v;
  std::multiset<std::pair<Node, Node>> bridges;
  for (size_t e = 0; e < none; ++e) {
    if (parts_without(e, kNoNode) > whole) bridges.emplace(std::minmax(edges_.sources[e], edges_.targets[e]));
  }
  EXPECT_EQ(std::multiset(cuts.bridges.begin(), cuts.bridges.end()), bridges);
}

TEST_P(OnRandomGraphs, ListedTrianglesAreTheCountedOnesAndNeighboursDifferInColour) {
  Workers workers;
  const Graph g = undirected_.graph();
  TriangleCursor cursor(workers, g, kNodes);
  std::vector<int64_t> counts(kNodes);
  for (std::array<Node, 3> corners{}; cursor.next(&corners);) {
    for (const Node v : corners) ++counts[v];
  }
  EXPECT_EQ(counts, count_triangles(workers, g));
  const std::vector<Node> colours = greedy_colours(g);
  for (Node v = 0; v < kNodes; ++v) {
    EXPECT_LE(colours[v], g.degree(v));
    for (const Node w : neighbour_set(g, v)) EXPECT_NE(colours[v], colours[w]);
  }
}

TEST_P(OnRandomGraphs, BellmanFordFindsDistancesOrNegativeCycles) {
  EdgeList edges = edges_;
  edges.columns = {tabulate<double>(edges.sources.size(), [](size_t e) { return e % 7 == 0 ? -2 : 3; })};
  const Adjacency lists = from_edges(kNodes, edges, false);
  for (Node source = 0; source < 10; ++source) {
    std::vector<double> distance(kNodes, kFar), before;
    distance[source] = 0;
    for (Node round = 0; round <= kNodes; ++round) {
      before = distance;
      for (Node v = 0; v < kNodes; ++v)
        lists.graph().for_edges(v, [&](Node w, double x) { distance[w] = std::min(distance[w], distance[v] + x); });
    }
    const PathForest found = bellman_ford(lists.graph(), source);
    ASSERT_EQ(found.negative_cycles, before != distance);
    EXPECT_TRUE(found.negative_cycles || std::ssize(found.ends) + std::ranges::count(distance, kFar) == kNodes);
    for (const Node v : found.ends) {
      const Path path = found.path_to(v);
      EXPECT_EQ(path.nodes.front(), found.negative_cycles ? v : source);
      EXPECT_TRUE(found.negative_cycles ? path.costs.back() < 0 : path.costs.back() == distance[v]);
    }
  }
}

TEST_P(OnRandomGraphs, SteinerTreesLieBetweenShortestPathsAndSpanningTrees) {
  const Graph g = undirected_.graph();
  const auto total = [](const Forest& tree) { return std::accumulate(tree.weight.begin(), tree.weight.end(), 0.0); };
  const std::vector<double> distance = all_distances(g)[0];
  for (Node v = 0; v < kNodes; ++v)
    EXPECT_EQ(total(steiner_tree(g, 0, {&v, 1}, false)), distance[v] == kFar ? 0 : distance[v]);
  EXPECT_EQ(total(steiner_tree(g, 0, all_nodes(kNodes), false)), total(spanning_tree(g, 0, false)));
  const std::vector<Node> some{3, 9, 20, 21, 40, 55, 69};
  const Forest plain = steiner_tree(directed_.graph(), 0, some, false),
               rerouted = steiner_tree(directed_.graph(), 0, some, true);
  EXPECT_LE(total(rerouted), total(plain));
  for (const Node v : some) EXPECT_EQ(rerouted.has(v) && rerouted.path_to(v).nodes[0] == 0, plain.has(v));
}

TEST_P(OnRandomGraphs, ASampleHasItsShareOfEachStratum) {
  const std::vector<Node> strata = tabulate<Node>(kNodes, [](size_t v) { return v < 20; });
  const Sample sample =
      sample_by_walks(directed_.graph(), {5}, strata, {.ratio = 0.5, .avoid_common_neighbours = GetParam() % 3 == 0});
  EXPECT_EQ(std::set(sample.nodes.begin(), sample.nodes.end()).size(), 35U);
  EXPECT_EQ(std::ranges::count_if(sample.nodes, [](Node v) { return v < 20; }), 10);
  EXPECT_TRUE(std::ranges::binary_search(sample.nodes, 5U));
}

TEST(KMeans, FindsSeparateClusters) {
  Workers workers;
  SplitMix random(1, 0);
  const Points points{
      1, tabulate<double>(600, [&](size_t v) { return static_cast<double>(v % 5 * 100) + random.fraction(); })};
  const Clusters found = k_means(workers, points, {.k = 5, .restarts = 2, .spread = true});
  for (Node v = 0; v < points.size(); ++v) EXPECT_EQ(found.of[v], found.of[v % 5]);
  EXPECT_NEAR(found.mean_distance, 0.25, 0.05);
}

TEST(FilteredNeighbours, AreFoundByDescentAmongManyTargets) {
  constexpr Node kCount = 2100;
  Workers workers;
  const Column places = Column::of(tabulate<double>(kCount, [](size_t v) { return v; }));
  const Feature feature{&places};
  const Matches found = nearest_neighbours(workers, kCount, {&feature, 1}, {.per_node = 1},
                                           {.targets = tabulate<bool>(kCount, [](size_t v) { return v % 2 == 0; })});
  EXPECT_GT(found.iterations, 0);
  ASSERT_EQ(found.lists.targets.size(), kCount);
  for (Node v = 1; v < kCount; ++v) EXPECT_EQ(found.lists.targets[v], (v - 1) / 2 * 2);
}

INSTANTIATE_TEST_SUITE_P(Seeds, OnRandomGraphs, testing::Range<uint64_t>(0, 8));

Column random_points(Node nodes, size_t dimension) {
  SplitMix random(3, 0);
  return Column::of(tabulate<double>(nodes * dimension, [&](size_t) { return random.fraction(); }))
      .as_lists(nodes, dimension);
}

std::vector<double> vector_of(const Column& column, Node v) {
  return {column.floats.data() + column.begin(v), column.floats.data() + column.end(v)};
}

TEST(Algorithms, NearestNeighboursAreNearlyAllTheTrueOnes) {
  constexpr Node kNodes = 1000, kChecked = 50;
  const Column points = random_points(kNodes, 6);
  const Feature feature{&points, Metric::kEuclidean};
  Workers workers;
  const Adjacency found = nearest_neighbours(workers, kNodes, {&feature, 1}, {.per_node = 5}).lists;
  size_t right = 0;
  for (Node v = 0; v < kChecked; ++v) {
    std::vector<double> all = tabulate<double>(kNodes, [&](size_t w) {
      return -similarity(Metric::kEuclidean, vector_of(points, v), vector_of(points, static_cast<Node>(w)));
    });
    std::ranges::sort(all);
    found.graph().for_edges(v, [&](Node, double score) { right += score >= -all[5] ? 1 : 0; });
  }
  EXPECT_GE(right, 245U);
}

TEST(Algorithms, PlantedGroupsAreFound) {
  constexpr Node kNodes = 600, kGroups = 6;
  const Adjacency lists = from_edges(kNodes, planted_edges(kNodes, kGroups), true);
  const Graph graph = lists.graph();
  const std::vector<Node> planted = tabulate<Node>(kNodes, [](size_t v) { return v % kGroups; });
  Workers workers;
  EXPECT_EQ(maximise_modularity(workers, graph, {}).levels.back(), planted);
  EXPECT_EQ(maximise_modularity(workers, graph, {.refine = true}).levels.back(), planted);
  for (const Column& vectors :
       {fast_rp(workers, graph, tabulate<uint64_t>(kNodes, std::identity()), {.dimension = 64}),
        node2vec(workers, graph, {.dimension = 16, .walk_length = 20, .walks_per_node = 3}).vectors}) {
    const Feature feature{&vectors, Metric::kCosine};
    const Adjacency nearest = nearest_neighbours(workers, kNodes, {&feature, 1}, {.per_node = 1}).lists;
    Node right = 0;
    for (Node v = 0; v < kNodes; ++v) right += planted[nearest.targets[v]] == planted[v] ? 1 : 0;
    EXPECT_GE(right, kNodes * 95 / 100);
  }
}

TEST(Algorithms, ThreadsChangeNoBit) {
  constexpr Node kNodes = 20'000, kFew = 600;  // so many that a block of decisions has several chunks
  const EdgeList edges = planted_edges(kNodes, 40);
  const Adjacency large = from_edges(kNodes, edges, true), small = from_edges(kFew, planted_edges(kFew, 6), true);
  const Graph g = large.graph(), few = small.graph();
  const Column points = random_points(kFew, 4);
  const Feature feature{&points, Metric::kCosine};
  const auto results = [&](Workers workers) {
    std::vector<std::vector<uint64_t>> all;
    const auto keep = [&](const auto& values) {
      all.push_back(tabulate<uint64_t>(
          values.size(), [&](size_t i) { return std::bit_cast<uint64_t>(static_cast<double>(values[i])); }));
    };
    keep(page_rank(workers, g, g, {.iterations = 5}).scores);
    keep(weak_components(workers, g, 1.4));
    keep(count_triangles(workers, g));
    keep(propagate_labels(workers, g, g, all_nodes(kNodes), {.iterations = 3}).labels);
    for (const bool refine : {false, true}) {
      const Communities found = maximise_modularity(workers, g, {.refine = refine});
      keep(found.levels.back());
      keep(found.modularities);
    }
    keep(betweenness(workers, small.graph(Adjacency::kNoColumn), all_nodes(100)));
    keep(closeness(workers, few, Closeness::kHarmonic));
    keep(similar_neighbourhoods(workers, few, {}).lists.columns[0]);
    keep(nearest_neighbours(workers, kFew, {&feature, 1}, {}).lists.targets);
    keep(fast_rp(workers, few, tabulate<uint64_t>(kFew, std::identity()), {.dimension = 8}).floats);
    keep(node2vec(workers, few, {.dimension = 4, .walk_length = 10, .walks_per_node = 1, .in_out_factor = 2})
             .vectors.floats);
    return all;
  };
  env::PosixClock clock;
  env::ThreadRunner helpers("helper", 7);
  env::Processors processors(helpers, clock, {.count = 8, .threads_per_loop = 8, .alone_for = env::Duration(0)});
  const auto alone = results(Workers());
  do {
    const auto together = results(Workers(&processors));
    for (size_t i = 0; i < alone.size(); ++i) EXPECT_TRUE(together[i] == alone[i]) << "result " << i;
  } while (processors.items_helped() == 0);
  helpers.stop();
}

TEST(Algorithms, AChainOfAMillionNeedsNoStack) {
  constexpr Node kNodes = 1'000'000;
  EdgeList edges;
  for (Node v = kNodes - 1; v > 0; --v) link(&edges, v - 1, v);
  const Adjacency chain = from_edges(kNodes, edges, false);
  Workers workers;
  EXPECT_EQ(weak_components(workers, chain.graph()).back(), 0U);
  EXPECT_EQ(strong_components(chain.graph()).back(), kNodes - 1);
  EXPECT_EQ(betweenness(workers, chain.graph(), all_nodes(1))[1], kNodes - 2);
  EXPECT_EQ(traverse(chain.graph(), Traversal::kDepthFirst, 0, {}, kNodes).size(), kNodes);
  const std::vector<Path> paths = shortest_simple_paths(workers, chain.graph(), 0, kNodes - 1, 2);
  ASSERT_EQ(paths.size(), 1U);
  EXPECT_EQ(paths[0].costs.back(), kNodes - 1);
}

TEST(Algorithms, MoreShortestPathsThanADoubleHolds) {
  constexpr Node kNodes = 1200;  // each step doubles their number
  EdgeList edges;
  for (Node e = 2; e < 2 * kNodes; ++e) link(&edges, e / 2 - 1, e / 2);
  Workers workers;
  EXPECT_DOUBLE_EQ(betweenness(workers, from_edges(kNodes, edges, false).graph(), all_nodes(1))[1], kNodes - 2);
}

// Counts the meter's checks, and stops at the limit.
struct StepBudget {
  explicit StepBudget(int most) : left(most) {}
  int left;
  WorkMeter::Scope scope{[](void* self) {
                           if (--static_cast<StepBudget*>(self)->left < 0) throw std::range_error("stopped");
                         },
                         this};
};

TEST(Algorithms, AHubTakesLinearWorkOrCanBeStopped) {
  constexpr Node kNodes = 50'000;
  EdgeList edges;
  for (Node v = 1; v < kNodes; ++v) link(&edges, v, 0);
  const Adjacency hub = from_edges(kNodes, edges, true);
  Workers workers;
  const StepBudget budget(2000);
  EXPECT_EQ(count_triangles(workers, hub.graph())[0], 0);
  EXPECT_EQ(core_numbers(hub.graph())[0], 1U);
  EXPECT_EQ(maximise_modularity(workers, hub.graph(), {.refine = true}).levels.back().back(), 0U);
  EXPECT_THROW(similar_neighbourhoods(workers, hub.graph(), {.cutoff = 1, .per_node = 1}), std::range_error);
}

TEST(Algorithms, GraphsWithoutRelationshipsOrWeight) {
  Workers workers;
  for (const Adjacency& lists :
       {from_edges(0, {}, true), from_edges(3, {}, true), from_edges(3, {{0, 1}, {1, 1}, {{0, 0}}}, true)}) {
    const Graph g = lists.graph();
    EXPECT_EQ(page_rank(workers, g, g, {}).scores, std::vector<double>(g.nodes(), 1 - 0.85));
    EXPECT_EQ(maximise_modularity(workers, g, {.refine = true}).levels.back(), all_nodes(g.nodes()));
    EXPECT_EQ(betweenness(workers, g, all_nodes(g.nodes())), std::vector<double>(g.nodes()));
    EXPECT_EQ(similar_neighbourhoods(workers, g, {}).lists.targets.size(), 0U);
    EXPECT_EQ(node2vec(workers, g, {.dimension = 2}).vectors.floats.size(), size_t{2} * g.nodes());
  }
}

}  // namespace
}  // namespace graft::algorithms
