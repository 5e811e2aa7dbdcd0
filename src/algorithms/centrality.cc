#include "algorithms/centrality.h"

#include <atomic>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>
#include <queue>

namespace graft::algorithms {
namespace {

// Gives each node the sum of its in-neighbours' shares. Pulling needs no atomic additions, and fixes their order.
void pull_shares(const Graph& incoming, const Chunk& chunk, const std::vector<double>& shares, const auto& take) {
  const double* const share = shares.data();
  for (Node v = chunk.begin; v < chunk.end; ++v) {
    double sum = 0;
    incoming.for_edges(v, [&](Node source, double weight) { sum += share[source] * weight; });
    take(v, sum);
  }
}

Ranks rank_by_probability(Workers& workers, const Graph& incoming, const std::vector<double>& degree,
                          const PageRankOptions& options) {
  const Node nodes = incoming.nodes();
  const auto n = static_cast<double>(nodes);
  Ranks ranks{filled<double>(nodes, 1 / n)};
  std::vector<double> shares = filled<double>(nodes);
  for (; ranks.iterations < options.iterations; ++ranks.iterations) {
    double idle = 0;
    for (Node v = 0; v < nodes; ++v) {
      idle += degree[v] == 0 ? ranks.scores[v] : 0;
      shares[v] = degree[v] == 0 ? 0 : ranks.scores[v] / degree[v];
    }
    workers.for_chunks(nodes, kChunkNodes, [&](const Chunk& chunk) {
      pull_shares(incoming, chunk, shares, [&](Node v, double sum) {
        ranks.scores[v] = (1 - options.damping) / n + options.damping * (sum + idle / n);
      });
    });
  }
  return ranks;
}

Ranks rank_by_increments(Workers& workers, const Graph& incoming, const std::vector<double>& degree,
                         const PageRankOptions& options) {
  const Node nodes = incoming.nodes();
  Ranks ranks{filled<double>(nodes, options.sources.empty() ? 1 - options.damping : 0)};
  for (const Node source : options.sources) ranks.scores[source] = 1 - options.damping;
  const auto share_of = [&](size_t v, double gain) {
    return degree[v] == 0 ? 0 : gain / (degree[v] + options.added_degree);
  };
  std::vector<double> shares = tabulate<double>(nodes, [&](size_t v) { return share_of(v, ranks.scores[v]); });
  std::vector<double> next = filled<double>(nodes);
  for (ranks.iterations = 1; ranks.iterations < options.iterations; ++ranks.iterations) {
    WorkMeter::steps(1);
    std::atomic<bool> gained = false;
    workers.for_chunks(nodes, kChunkNodes, [&](const Chunk& chunk) {
      bool any = false;
      pull_shares(incoming, chunk, shares, [&](Node v, double sum) {
        const double gain = options.damping * sum;
        ranks.scores[v] += gain;
        next[v] = gain > options.tolerance ? share_of(v, gain) : 0;
        any |= gain > options.tolerance;
      });
      if (any) gained.store(true, std::memory_order_relaxed);
    });
    ranks.converged = !gained;
    if (ranks.converged) break;
    shares.swap(next);
    workers.progress(static_cast<double>(ranks.iterations) / static_cast<double>(options.iterations));
  }
  return ranks;
}

// The scores that a chunk of source nodes contributes to the nodes that it reaches.
using Contributions = std::vector<std::pair<Node, double>>;

Contributions drained(Tally* tally) {
  Contributions out;
  tally->drain([&](Node v, double sum) { out.emplace_back(v, sum); });
  return out;
}

void add_contributions(Contributions* part, std::vector<double>* sums) {
  WorkMeter::steps(part->size());
  for (const auto& [v, value] : std::exchange(*part, {})) (*sums)[v] += value;
}

// One thread's state for Brandes' algorithm. A search lists the nodes by distance, each with its successors on shortest
// paths, so that the two passes that follow touch no other relationship.
class Dependencies {
 public:
  explicit Dependencies(const Graph& graph)
      : graph_(graph),
        level_(filled<Node>(graph.nodes(), kNoNode)),
        order_(filled<Node>(size_t{graph.nodes()} + 1)),
        successors_(filled<Node>(graph.targets.size() + 1)),
        ends_(filled<uint64_t>(size_t{graph.nodes()} + 1)),
        paths_(filled<double>(graph.nodes())),
        distance_(filled<double>(graph.weights.empty() ? 0 : graph.nodes(), kUnreached)),
        sums_(graph.nodes()) {}

  void add_source(Node source) {
    graph_.weights.empty() ? search_by_hops(source) : search_by_weight(source);
    if (!accumulate(&paths_)) {
      if (many_paths_.empty()) many_paths_ = filled<long double>(graph_.nodes());
      accumulate(&many_paths_);
    }
    for (size_t i = 0; i < reached_; ++i) level_[order_[i]] = kNoNode;
  }
  Contributions take() { return drained(&sums_); }

 private:
  static constexpr double kUnreached = std::numeric_limits<double>::infinity();

  void search_by_hops(Node source) {
    Node *const level = level_.data(), *const order = order_.data(), *const successors = successors_.data();
    size_t reached = 0;
    uint64_t end = 0;
    order[reached++] = source;
    level[source] = 0;
    for (size_t i = 0; i < reached; ++i) {
      const Node next = level[order[i]] + 1;
      const uint64_t begin = end;
      for (const Node w : graph_.neighbours(order[i])) {
        successors[end] = w;
        end += level[w] >= next ? 1 : 0;
      }
      for (uint64_t s = begin; s < end; ++s) {
        order[reached] = successors[s];
        reached += std::exchange(level[successors[s]], next) == kNoNode ? 1 : 0;
      }
      ends_[i + 1] = end;
    }
    reached_ = reached;
  }

  // A node's level is its place in the order, which breaks the cycles of weight 0.
  void search_by_weight(Node source) {
    reached_ = 0;
    queue_.emplace(distance_[source] = 0, source);
    while (!queue_.empty()) {
      const Node v = queue_.top().second;
      queue_.pop();
      if (level_[v] != kNoNode) continue;
      level_[v] = static_cast<Node>(reached_);
      order_[reached_++] = v;
      graph_.for_edges(v, [&](Node w, double weight) {
        if (distance_[v] + weight < distance_[w]) queue_.emplace(distance_[w] = distance_[v] + weight, w);
      });
    }
    uint64_t end = 0;
    for (size_t i = 0; i < reached_; ++i) {
      graph_.for_edges(order_[i], [&](Node w, double weight) {
        if (level_[w] > i && level_[w] != kNoNode && distance_[order_[i]] + weight == distance_[w])
          successors_[end++] = w;
      });
      ends_[i + 1] = end;
    }
    for (size_t i = 0; i < reached_; ++i) distance_[order_[i]] = kUnreached;
  }

  // Returns false if there are more paths than a Count can hold, as across a large grid.
  template <class Count>
  bool accumulate(std::vector<Count>* counts) {
    Count* const paths = counts->data();
    for (size_t i = 0; i < reached_; ++i) paths[order_[i]] = i == 0 ? 1 : 0;
    for (size_t i = 0; i < reached_; ++i) {
      const Count own = paths[order_[i]];
      if (own > std::numeric_limits<Count>::max()) return false;
      WorkMeter::steps(ends_[i + 1] - ends_[i] + 1);
      for (uint64_t s = ends_[i]; s < ends_[i + 1]; ++s) paths[successors_[s]] += own;
    }
    sums_.expect(reached_);
    for (size_t i = reached_ - 1; i > 0; --i) {  // a finished node holds (1 + its dependency) / its paths
      Count behind = 0;
      WorkMeter::steps(ends_[i + 1] - ends_[i] + 1);
      for (uint64_t s = ends_[i]; s < ends_[i + 1]; ++s) behind += paths[successors_[s]];
      Count& own = paths[order_[i]];
      if (behind > 0) sums_.add(order_[i], static_cast<double>(own * behind));
      own = 1 / own + behind;
    }
    return true;
  }

  const Graph graph_;
  std::vector<Node> level_, order_, successors_;
  std::vector<uint64_t> ends_;  // for each node of order_, the end of its range in successors_
  size_t reached_ = 0;
  std::vector<double> paths_, distance_;
  std::vector<long double> many_paths_;
  std::priority_queue<std::pair<double, Node>, std::vector<std::pair<double, Node>>, std::greater<>> queue_;
  Tally sums_;
};

// Breadth-first search from 64 sources at once, a bit for each (Then et al. 2014).
struct SourceBits {
  explicit SourceBits(Node nodes)
      : seen(filled<uint64_t>(nodes)), next(filled<uint64_t>(nodes)), reached_by(nodes), distances(nodes) {}

  void search(const Graph& graph, const Chunk& sources, bool inverse) {
    for (Node v = sources.begin; v < sources.end; ++v) {
      seen[v] = uint64_t{1} << (v - sources.begin);
      frontier.emplace_back(v, seen[v]);
      visited.push_back(v);
    }
    for (uint64_t depth = 1; !frontier.empty(); ++depth) {
      for (const auto& [v, bits] : frontier) {
        for (const Node w : graph.neighbours(v)) {
          const uint64_t fresh = bits & ~seen[w];
          if (fresh != 0 && std::exchange(next[w], next[w] | fresh) == 0) found.push_back(w);
        }
      }
      settle_level(inverse ? 1 / static_cast<double>(depth) : static_cast<double>(depth));
    }
    for (const Node v : visited) seen[v] = 0;
    visited.clear();
  }

  void settle_level(double distance) {
    frontier.clear();
    reached_by.expect(found.size());
    distances.expect(found.size());
    for (const Node w : found) {
      WorkMeter::steps(1);
      const uint64_t bits = std::exchange(next[w], 0);
      if (std::exchange(seen[w], seen[w] | bits) == 0) visited.push_back(w);
      frontier.emplace_back(w, bits);
      reached_by.add(w, std::popcount(bits));
      distances.add(w, std::popcount(bits) * distance);
    }
    found.clear();
  }

  std::vector<uint64_t> seen, next;
  std::vector<std::pair<Node, uint64_t>> frontier;
  std::vector<Node> found, visited;
  Tally reached_by, distances;
};

}  // namespace

std::vector<double> weighted_degrees(Workers& workers, const Graph& graph) {
  if (graph.weights.empty())
    return tabulate<double>(graph.nodes(), [&](size_t v) { return graph.degree(static_cast<Node>(v)); });
  std::vector<double> degrees = filled<double>(graph.nodes());
  workers.for_chunks(graph.nodes(), kChunkNodes, [&](const Chunk& chunk) {
    for (Node v = chunk.begin; v < chunk.end; ++v)
      graph.for_edges(v, [&](Node, double weight) { degrees[v] += weight; });
  });
  return degrees;
}

Ranks page_rank(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options) {
  const std::vector<double> degree = weighted_degrees(workers, graph);
  return options.rule == PageRankOptions::Rule::kProbability ? rank_by_probability(workers, incoming, degree, options)
                                                             : rank_by_increments(workers, incoming, degree, options);
}

HitsScores hits(Workers& workers, const Graph& graph, const Graph& incoming, int64_t iterations) {
  const auto update = [&](const Graph& links, const std::vector<double>& from, std::vector<double>& to) {
    workers.for_chunks(links.nodes(), kChunkNodes, [&](const Chunk& chunk) {
      pull_shares(links, chunk, from, [&](Node v, double sum) { to[v] = sum; });
    });
    WorkMeter::steps(1 + to.size());
    const double length = std::sqrt(std::inner_product(to.begin(), to.end(), to.begin(), 0.0));
    if (length == 0) return;
    for (double& score : to) score /= length;
  };
  HitsScores scores{filled<double>(graph.nodes(), 1), filled<double>(graph.nodes(), 1)};
  for (int64_t done = 0; done < iterations; ++done) {
    update(incoming, scores.hubs, scores.authorities);
    update(graph, scores.authorities, scores.hubs);
    workers.progress(static_cast<double>(done + 1) / static_cast<double>(iterations));
  }
  return scores;
}

std::vector<double> betweenness(Workers& workers, const Graph& graph, std::span<const Node> sources) {
  constexpr Node kSources = 8;
  std::vector<double> scores = filled<double>(graph.nodes());
  std::vector<Contributions> parts(Workers::chunks(sources.size(), kSources));
  PerThread<Dependencies> states(workers);
  workers.for_chunks(
      static_cast<Node>(sources.size()), kSources,
      [&](const Chunk& chunk) {
        Dependencies& state = states.get(chunk, graph);
        for (Node i = chunk.begin; i < chunk.end; ++i) state.add_source(sources[i]);
        parts[chunk.number] = state.take();
      },
      [&](size_t number) {
        add_contributions(&parts[number], &scores);
        workers.progress(static_cast<double>(number + 1) / static_cast<double>(parts.size()));
      });
  return scores;
}

std::vector<double> closeness(Workers& workers, const Graph& graph, Closeness kind) {
  constexpr Node kSources = 64;
  const Node nodes = graph.nodes();
  std::vector<double> reached_by = filled<double>(nodes), distances = filled<double>(nodes);
  std::vector<std::pair<Contributions, Contributions>> parts(Workers::chunks(nodes, kSources));
  PerThread<SourceBits> states(workers);
  workers.for_chunks(
      nodes, kSources,
      [&](const Chunk& chunk) {
        SourceBits& state = states.get(chunk, nodes);
        state.search(graph, chunk, kind == Closeness::kHarmonic);
        parts[chunk.number] = {drained(&state.reached_by), drained(&state.distances)};
      },
      [&](size_t number) {
        add_contributions(&parts[number].first, &reached_by);
        add_contributions(&parts[number].second, &distances);
        workers.progress(static_cast<double>(number + 1) / static_cast<double>(parts.size()));
      });
  const double others = static_cast<double>(nodes) - 1;
  return tabulate<double>(nodes, [&](size_t v) {
    if (reached_by[v] == 0) return 0.0;
    if (kind == Closeness::kHarmonic) return distances[v] / others;
    return reached_by[v] / distances[v] * (kind == Closeness::kWassermanFaust ? reached_by[v] / others : 1);
  });
}

// Each step multiplies by A + shift * I. The shift keeps the scores of an acyclic graph from vanishing, and shrinks by
// the factor by which the scores would grow. That gives GDS's scores after any number of iterations.
Ranks eigenvector(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options) {
  constexpr double kLeastShift = 1e-100;
  const Node nodes = graph.nodes();
  const std::vector<double> total = graph.weights.empty() ? filled<double>(nodes, 1) : weighted_degrees(workers, graph);
  std::vector<double> next = filled<double>(nodes, options.sources.empty() ? 1 : 0), shares = filled<double>(nodes);
  for (const Node source : options.sources) next[source] = 1;
  double shift = std::accumulate(next.begin(), next.end(), 0.0);
  Ranks ranks{filled<double>(nodes)};
  while (true) {
    WorkMeter::steps(size_t{nodes} + 1);
    const double length = std::sqrt(std::inner_product(next.begin(), next.end(), next.begin(), 0.0));
    ranks.converged = true;
    for (Node v = 0; v < nodes; ++v) {
      const double score = next[v] / length;
      ranks.converged &= std::abs(score - std::exchange(ranks.scores[v], score)) <= options.tolerance;
      shares[v] = total[v] == 0 ? 0 : score / total[v];
    }
    if (ranks.converged || ++ranks.iterations == options.iterations) return ranks;
    shift = std::max(shift / length, kLeastShift);
    workers.for_chunks(nodes, kChunkNodes, [&](const Chunk& chunk) {
      pull_shares(incoming, chunk, shares, [&](Node v, double sum) { next[v] = shift * ranks.scores[v] + sum; });
    });
    workers.progress(static_cast<double>(ranks.iterations) / static_cast<double>(options.iterations));
  }
}

}  // namespace graft::algorithms
