// Plain loops on arrays, and the kernels of src/algorithms, on one thread. For bench/peers/algorithms.py.
//
//   bench_algorithms FILE NODES SAMPLE NAME...
//
// FILE has pairs of 32-bit node numbers; SAMPLE is the number of sources for betweenness. Prints for each name its
// fastest run's processor seconds, and a number that stands for the result.

#include <cstdio>
#include <ctime>
#include <fstream>
#include <map>
#include <numeric>
#include <string>

#include "algorithms/centrality.h"
#include "algorithms/communities.h"
#include "algorithms/components.h"
#include "algorithms/triangles.h"

namespace {

using namespace graft::algorithms;

double plain_page_rank(const Graph& out, const Graph& in) {
  std::vector<double> rank(out.nodes(), 0.15), share(out.nodes());
  for (int iteration = 1; iteration < 20; ++iteration) {
    for (Node v = 0; v < out.nodes(); ++v) share[v] = rank[v] / static_cast<double>(out.degree(v));
    for (Node v = 0; v < out.nodes(); ++v) {
      double sum = 0;
      for (uint64_t e = in.offsets[v]; e < in.offsets[v + 1]; ++e) sum += share[in.targets[e]];
      rank[v] = 0.15 + 0.85 * sum;
    }
  }
  return std::ranges::max(rank);
}

double count_roots(const std::vector<Node>& parent) {
  double roots = 0;
  for (Node v = 0; v < parent.size(); ++v) roots += parent[v] == v ? 1 : 0;
  return roots;
}

double plain_components(const Graph& out) {
  std::vector<Node> parent(out.nodes());
  std::iota(parent.begin(), parent.end(), Node{0});
  const auto find = [&](Node v) {
    while (parent[v] != v) v = parent[v] = parent[parent[v]];
    return v;
  };
  for (Node v = 0; v < out.nodes(); ++v) {
    for (uint64_t e = out.offsets[v]; e < out.offsets[v + 1]; ++e) {
      const Node a = find(v), b = find(out.targets[e]);
      if (a != b) parent[std::max(a, b)] = std::min(a, b);
    }
  }
  return count_roots(parent);
}

}  // namespace

int main(int count, char** arguments) {
  if (count < 5) {
    std::fputs("usage: bench_algorithms FILE NODES SAMPLE NAME...\n", stderr);
    return 2;
  }
  std::ifstream file(arguments[1], std::ios::binary);
  EdgeList edges;
  for (Node ends[2]; file.read(reinterpret_cast<char*>(ends), sizeof(ends));) {
    edges.sources.push_back(ends[0]);
    edges.targets.push_back(ends[1]);
  }
  const auto nodes = static_cast<Node>(std::stoul(arguments[2]));
  const std::vector<Node> sources = all_nodes(static_cast<Node>(std::stoul(arguments[3])));
  const Adjacency directed = from_edges(nodes, edges, false), undirected = from_edges(nodes, edges, true);
  const Adjacency incoming = transposed(directed.graph());
  const Graph out = directed.graph(), in = incoming.graph(), both = undirected.graph();
  Workers workers;
  const std::map<std::string, std::function<double()>> runs{
      {"pagerank-loop", [&] { return plain_page_rank(out, in); }},
      {"wcc-loop", [&] { return plain_components(out); }},
      {"pagerank", [&] { return std::ranges::max(page_rank(workers, out, in, {.tolerance = 0}).scores); }},
      {"wcc", [&] { return count_roots(weak_components(workers, out)); }},
      {"louvain", [&] { return maximise_modularity(workers, both, {}).modularities.back(); }},
      {"leiden",
       [&] { return maximise_modularity(workers, both, {.refine = true, .rounds = 100}).modularities.back(); }},
      {"triangles",
       [&] {
         const std::vector<int64_t> counts = count_triangles(workers, both);
         return std::accumulate(counts.begin(), counts.end(), 0.0) / 3;
       }},
      {"betweenness", [&] { return std::ranges::max(betweenness(workers, both, sources)); }},
  };
  for (int i = 4; i < count; ++i) {
    double fastest = 1e9, result = 0, spent = 0;
    for (int round = 0; round < 5 && spent < 1; ++round) {
      const std::clock_t begun = std::clock();
      result = runs.at(arguments[i])();
      const double seconds = static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
      fastest = std::min(fastest, seconds);
      spent += seconds;
    }
    std::printf("%s %.6f %.12g\n", arguments[i], fastest, result);
  }
}
