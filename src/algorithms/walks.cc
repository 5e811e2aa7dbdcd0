#include "algorithms/walks.h"

#include <cmath>
#include <numeric>
#include <utility>

namespace graft::algorithms {
namespace {

// Returns the share of the shorter neighbour list that the two nodes have in common.
double shared_neighbours(const Graph& graph, Node a, Node b) {
  if (graph.degree(a) > graph.degree(b)) std::swap(a, b);
  const auto common =
      std::ranges::count_if(graph.neighbours(a), [&](Node w) { return std::ranges::binary_search(graph.list(b), w); });
  return common == 0 ? 0 : static_cast<double>(common) / static_cast<double>(graph.degree(a));
}

// kNoNode: the walk restarts.
Node sampling_step(const Graph& graph, const BiasedWalks& walks, const SampleOptions& options, Node v,
                   SplitMix* random) {
  constexpr int kTries = 16;
  if (random->fraction() < options.restart) return kNoNode;
  for (int tries = 1;; ++tries) {
    const Node next = walks.any_neighbour(v, random);
    if (next == kNoNode || !options.avoid_common_neighbours || tries == kTries ||
        random->fraction() >= shared_neighbours(graph, v, next))
      return next;
  }
}

}  // namespace

BiasedWalks::BiasedWalks(const Graph& graph, const WalkOptions& options)
    : graph_(graph), options_(options), running_(filled<double>(graph.weights.size())) {
  for (Node v = 0; v < graph.nodes() && !running_.empty(); ++v) {
    WorkMeter::steps(graph.degree(v) + 1);
    std::partial_sum(graph.weights.data() + graph.offsets[v], graph.weights.data() + graph.offsets[v + 1],
                     running_.data() + graph.offsets[v]);
  }
}

void BiasedWalks::walk(uint64_t round, Node start, std::vector<Node>* nodes) const {
  SplitMix random(options_.seed, round << 32 | start);
  nodes->assign(1, start);
  while (nodes->size() < options_.length) {
    const Node next = step(nodes->size() < 2 ? kNoNode : (*nodes)[nodes->size() - 2], nodes->back(), &random);
    if (next == kNoNode) return;
    nodes->push_back(next);
  }
}

Node BiasedWalks::any_neighbour(Node v, SplitMix* random) const {
  WorkMeter::steps(8);
  if (graph_.degree(v) == 0) return kNoNode;
  if (running_.empty()) return graph_.list(v)[random->next() % graph_.degree(v)];
  const std::span<const double> sums(running_.data() + graph_.offsets[v], graph_.degree(v));
  const auto found = std::ranges::upper_bound(sums, random->fraction() * sums.back());
  return found == sums.end() ? kNoNode : graph_.list(v)[static_cast<size_t>(found - sums.begin())];
}

// By rejection (Yang et al. 2019). The tries are limited, since extreme factors may leave only unlikely neighbours.
Node BiasedWalks::step(Node previous, Node v, SplitMix* random) const {
  constexpr int kTries = 100;
  const double back = 1 / options_.return_factor, away = 1 / options_.in_out_factor;
  for (int tries = 1;; ++tries) {
    const Node next = any_neighbour(v, random);
    if (next == kNoNode || previous == kNoNode || tries == kTries) return next;
    const double bar = random->fraction() * std::max({back, away, 1.0});
    if (next == previous
            ? bar < back
            : bar < std::min(away, 1.0) || bar < (std::ranges::binary_search(graph_.list(previous), next) ? 1 : away))
      return next;
  }
}

Sample sample_by_walks(const Graph& graph, std::vector<Node> starts, std::span<const Node> strata,
                       const SampleOptions& options) {
  constexpr size_t kPatience = 256;  // steps without a new node, after which a start node is given up
  const Node nodes = graph.nodes();
  std::vector<Node> wanted = filled<Node>(nodes), untried = all_nodes(nodes);
  for (const Node stratum : strata) ++wanted[stratum];
  for (Node& count : wanted) count = static_cast<Node>(std::llround(count * options.ratio));
  const size_t size = std::accumulate(wanted.begin(), wanted.end(), size_t{0});
  std::vector<uint8_t> taken = filled<uint8_t>(nodes);
  std::vector<size_t> idle = filled<size_t>(nodes);  // by start node
  const auto is_wanted = [&](Node v) { return taken[v] == 0 && wanted[strata[v]] > 0; };
  const BiasedWalks walks(graph, {});
  SplitMix random(options.seed, 0);
  const auto draw_to_back = [&](std::vector<Node>& pool) {
    WorkMeter::steps(1);
    std::swap(pool[random.below(static_cast<Node>(pool.size()))], pool.back());
    return pool.back();
  };
  Sample sample{.starts = starts.size()};
  while (sample.nodes.size() < size) {
    for (; starts.empty(); untried.pop_back()) {
      if (!is_wanted(draw_to_back(untried))) continue;
      starts.push_back(untried.back());
      ++sample.starts;
    }
    const Node start = draw_to_back(starts);
    for (Node v = start; v != kNoNode && ++idle[start] < kPatience;
         v = sampling_step(graph, walks, options, v, &random)) {
      if (!is_wanted(v)) continue;
      taken[sample.nodes.emplace_back(v)] = 1;
      --wanted[strata[v]];
      idle[start] = 0;
    }
    if (idle[start] >= kPatience || graph.degree(start) == 0) starts.pop_back();
  }
  std::sort(sample.nodes.begin(), sample.nodes.end(), metered(std::less<>()));
  return sample;
}

}  // namespace graft::algorithms
