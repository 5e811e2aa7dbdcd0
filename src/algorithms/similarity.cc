#include "algorithms/similarity.h"

#include <atomic>
#include <cmath>
#include <numeric>

namespace graft::algorithms {
namespace {

// Four sums at once, since each addition waits for the one before.
double sum_of_pairs(std::span<const double> a, std::span<const double> b, const auto& term) {
  double sums[4] = {};
  size_t i = 0;
  for (; i + 4 <= a.size(); i += 4) {
    for (size_t lane = 0; lane < 4; ++lane) sums[lane] += term(a[i + lane], b[i + lane]);
  }
  for (; i < a.size(); ++i) sums[0] += term(a[i], b[i]);
  return (sums[0] + sums[1]) + (sums[2] + sums[3]);
}

// Preprocesses a list for the metric, so that the work is not repeated in every comparison.
void prepare_list(Metric metric, std::span<double> values) {
  WorkMeter::steps(values.size() + 1);
  if (metric == Metric::kJaccard || metric == Metric::kOverlap)
    return std::sort(values.begin(), values.end(),
                     metered([](double a, double b) { return std::strong_order(a, b) < 0; }));
  if (metric == Metric::kEuclidean) return;
  if (metric == Metric::kPearson) {
    const double mean = std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
    for (double& value : values) value -= mean;
  }
  const double length = std::sqrt(sum_of_pairs(values, values, std::multiplies<>()));
  for (double& value : values) value = length == 0 ? 0 : value / length;
}

// common: the size of the intersection; a, b: the sizes of the sets. For kCosine the product and the squared lengths.
double from_common(Metric metric, double common, double a, double b) {
  if (common == 0) return 0;
  if (metric == Metric::kCosine) return common / std::sqrt(a * b);
  return common / (metric == Metric::kJaccard ? a + b - common : std::min(a, b));
}

double compare_prepared(Metric metric, std::span<const double> a, std::span<const double> b) {
  WorkMeter::steps(a.size() + b.size());
  if (metric == Metric::kEuclidean)
    return 1 / (1 + std::sqrt(sum_of_pairs(a, b, [](double x, double y) { return (x - y) * (x - y); })));
  if (metric == Metric::kCosine || metric == Metric::kPearson)
    return std::clamp(sum_of_pairs(a, b, std::multiplies<>()), -1.0, 1.0);
  double common = 0;
  for (size_t i = 0, j = 0; i < a.size() && j < b.size();) {
    const double x = a[i], y = b[j];
    common += x == y ? 1 : 0;
    i += y < x ? 0 : 1;
    j += x < y ? 0 : 1;
  }
  return from_common(metric, common, static_cast<double>(a.size()), static_cast<double>(b.size()));
}

struct ScoredNode {
  double score = 0;
  Node node = 0;
  bool fresh = true;  // for NN-descent: its neighbours have not been tried yet
  bool operator<(const ScoredNode& o) const { return score > o.score || (score == o.score && node < o.node); }
};

// `best` is a heap with the worst on top.
void keep_best(std::vector<ScoredNode>* best, uint64_t most, const ScoredNode& offer) {
  if (best->size() >= most) {
    if (!(offer < best->front())) return;
    std::pop_heap(best->begin(), best->end());
    best->pop_back();
  }
  best->push_back(offer);
  std::push_heap(best->begin(), best->end());
}

class NeighbourDescent {
 public:
  NeighbourDescent(Workers& workers, Node nodes, std::span<const Feature> features, const NearestOptions& options,
                   const PairFilter& filter)
      : workers_(workers),
        nodes_(nodes),
        features_(features),
        options_(options),
        filter_(filter),
        targets_(all_nodes(nodes)),
        width_(std::min<uint64_t>(std::max(options.per_node, kMinWidth), nodes - 1)),
        lists_(filled<ScoredNode>(nodes * width_, {.node = kNoNode})) {
    std::erase_if(targets_, [&](Node v) { return !filter.is_target(v); });
    const uint64_t sources = nodes - static_cast<uint64_t>(std::ranges::count(filter.sources, false));
    // Compare all pairs if the filter leaves few pairs, or too few targets to fill a list.
    exact_ = (sources < nodes || targets_.size() < nodes) &&
             sources * targets_.size() <= nodes * std::max(kComparisonsPerNode, width_);
    for (const Feature& feature : features) {
      const Column& column = *feature.column;
      std::vector<double>& values =
          values_.emplace_back(tabulate<double>(column.begin(nodes), [&](size_t i) { return column.number(i); }));
      for (Node v = 0; v < nodes; ++v)
        prepare_list(feature.metric, {values.data() + column.begin(v), values.data() + column.end(v)});
    }
  }

  // Each node tries the neighbours of its neighbours, and changes only its own list. Returns the number of changes.
  uint64_t improve(uint64_t iteration) {
    const Adjacency links = links_of_lists(iteration);
    std::atomic<uint64_t> changes = 0;
    PerThread<Scratch> scratches(workers_);
    workers_.for_chunks(nodes_, 64, [&](const Chunk& chunk) {
      Scratch& scratch = scratches.get(chunk, nodes_);
      for (Node v = chunk.begin; v < chunk.end; ++v) changes += improve_list(v, links.graph(), iteration, &scratch);
    });
    return changes;
  }

  std::span<ScoredNode> list(Node v) { return {lists_.data() + v * width_, width_}; }
  bool exact() const { return exact_; }  // the first iteration compares all pairs, and may leave lists partly empty
  uint64_t width() const { return width_; }
  uint64_t comparisons() const { return comparisons_; }

 private:
  static constexpr uint64_t kMinWidth = 16;              // shorter lists get stuck far from the nearest nodes
  static constexpr uint64_t kComparisonsPerNode = 1024;  // roughly the cost of NN-descent

  struct Scratch {
    explicit Scratch(Node nodes) : tried_by(filled<Node>(nodes, kNoNode)) {}
    std::vector<Node> tried_by;
    std::vector<ScoredNode> best;
  };

  // Each node's list, and a sample of the nodes that list it. The weight says whether a link is fresh.
  Adjacency links_of_lists(uint64_t iteration) {
    if (iteration == 0) return {filled<uint64_t>(size_t{nodes_} + 1)};
    Adjacency own{tabulate<uint64_t>(size_t{nodes_} + 1, [&](size_t v) { return v * width_; }),
                  tabulate<Node>(lists_.size(), [&](size_t i) { return lists_[i].node; })};
    own.columns.push_back(tabulate<double>(lists_.size(), [&](size_t i) { return lists_[i].fresh; }));
    const Adjacency listed_by = transposed(own.graph());
    const double sample = 2 * options_.sample_rate * static_cast<double>(width_);
    return build_lists(workers_, nodes_, kChunkNodes, 1, 2 * lists_.size(), [&](const Chunk& chunk, Adjacency* part) {
      for (Node v = chunk.begin; v < chunk.end; ++v) {
        SplitMix random(~options_.seed, iteration << 32 | v);
        const auto add = [&](Node w, double fresh) {
          part->targets.push_back(w);
          part->columns[0].push_back(fresh);
        };
        own.graph().for_edges(v, add);
        const auto all = static_cast<double>(listed_by.graph().degree(v));
        listed_by.graph().for_edges(v, [&](Node w, double fresh) {
          if (random.fraction() * all < sample) add(w, fresh);
        });
        part->end_list();
      }
    });
  }

  uint64_t improve_list(Node v, const Graph& links, uint64_t iteration, Scratch* scratch) {
    if (exact_ && !filter_.is_source(v)) return 0;
    std::vector<ScoredNode>& best = scratch->best;
    best.clear();
    scratch->tried_by[v] = v;
    for (const ScoredNode& known : iteration == 0 ? std::span<ScoredNode>() : list(v)) {
      best.push_back({known.score, known.node, false});
      scratch->tried_by[known.node] = v;
    }
    std::make_heap(best.begin(), best.end());
    uint64_t compared = 0;
    const auto offer = [&](Node w) {
      WorkMeter::steps(1);
      if (std::exchange(scratch->tried_by[w], v) == v || !filter_.is_target(w)) return;
      ++compared;
      keep_best(&best, width_, {score(v, w), w});
    };
    links.for_edges(v, [&](Node w, double fresh) {
      if (fresh != 0) offer(w);
      links.for_edges(w, [&](Node x, double fresh_too) {
        if (fresh + fresh_too != 0) offer(x);
      });
    });
    SplitMix random(options_.seed, iteration << 32 | v);
    if (exact_) std::ranges::for_each(targets_, offer);
    for (uint64_t i = 0; !exact_ && (i < options_.random_joins || best.size() < width_); ++i)
      offer(targets_[random.below(static_cast<Node>(targets_.size()))]);
    std::sort_heap(best.begin(), best.end());
    std::ranges::copy(best, list(v).begin());
    comparisons_ += compared;
    return static_cast<uint64_t>(std::ranges::count(best, true, &ScoredNode::fresh));
  }

  double score(Node a, Node b) const {
    double sum = 0;
    for (size_t f = 0; f < features_.size(); ++f) {
      const auto [column, metric] = features_[f];
      const double* const values = values_[f].data();
      const double one = compare_prepared(metric, {values + column->begin(a), values + column->end(a)},
                                          {values + column->begin(b), values + column->end(b)});
      sum += metric == Metric::kCosine || metric == Metric::kPearson ? (one + 1) / 2 : one;
    }
    return std::isnan(sum) ? 0 : sum / static_cast<double>(features_.size());
  }

  Workers& workers_;
  const Node nodes_;
  const std::span<const Feature> features_;
  const NearestOptions& options_;
  const PairFilter& filter_;
  std::vector<Node> targets_;
  bool exact_ = false;
  const uint64_t width_;
  std::vector<ScoredNode> lists_;
  std::vector<std::vector<double>> values_;  // by feature, prepared
  std::atomic<uint64_t> comparisons_ = 0;
};

}  // namespace

double similarity(Metric metric, std::vector<double> a, std::vector<double> b) {
  prepare_list(metric, a);
  prepare_list(metric, b);
  return compare_prepared(metric, a, b);
}

Matches similar_neighbourhoods(Workers& workers, const Graph& graph, const NeighbourhoodOptions& options,
                               const PairFilter& filter) {
  const Node nodes = graph.nodes();
  const bool cosine = options.metric == Metric::kCosine, weighted = !graph.weights.empty();
  std::vector<double> size = filled<double>(nodes);
  const auto simplify = [&](const Chunk& chunk, Adjacency* part) {  // nodes that are not compared lose their lists
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      Node previous = kNoNode;
      graph.for_edges(v, [&](Node w, double weight) {
        if (std::exchange(previous, w) == w || w == v) return;
        part->targets.push_back(w);
        if (weighted) part->columns[0].push_back(weight);
        size[v] += cosine ? weight * weight : weight;
      });
      if (const uint64_t degree = part->targets.size() - part->offsets.back();
          degree < options.min_degree || degree > options.max_degree) {
        part->targets.resize(part->offsets.back());
        if (weighted) part->columns[0].resize(part->offsets.back());
      }
      part->end_list();
    }
  };
  const Adjacency simple = build_lists(workers, nodes, kChunkNodes, weighted ? 1 : 0, graph.targets.size(), simplify);
  const Adjacency reverse = transposed(simple.graph());
  const Graph out = simple.graph(), in = reverse.graph();
  std::vector<Node> compared = all_nodes(nodes);
  std::erase_if(compared, [&](Node v) { return out.degree(v) == 0; });
  const auto sources = std::ranges::count_if(compared, [&](Node v) { return filter.is_source(v); });
  std::erase_if(compared, [&](Node v) { return !filter.is_target(v); });

  const double sign = options.least_similar ? -1 : 1;
  const auto match = [&](Node v, Tally& common, std::vector<ScoredNode>* best) {
    out.for_edges(v, [&](Node shared, double own) {
      common.expect(in.degree(shared));
      in.for_edges(shared, [&](Node w, double other) {
        if (const double both = cosine ? own * other : std::min(own, other); both > 0) common.add(w, both);
      });
    });
    const auto offer = [&](Node w, double sum) {
      const double score = from_common(options.metric, sum, size[v], size[w]);
      if (w != v && score >= options.cutoff && filter.is_target(w))
        keep_best(best, options.per_node, {sign * score, w});
    };
    // All nodes with nothing in common are equally good, so the first few are enough.
    uint64_t strangers = 0;
    for (size_t i = 0; options.cutoff <= 0 && i < compared.size() && strangers <= options.per_node; ++i) {
      if (common.sum(compared[i]) > 0) continue;
      offer(compared[i], 0);
      ++strangers;
    }
    common.drain(offer);
  };
  PerThread<Tally> tallies(workers);
  Matches result{.nodes_compared = static_cast<uint64_t>(sources)};
  result.lists = build_lists(workers, nodes, 64, 1, 0, [&](const Chunk& chunk, Adjacency* part) {
    std::vector<ScoredNode> best;
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      best.clear();
      if (out.degree(v) > 0 && filter.is_source(v)) match(v, tallies.get(chunk, nodes), &best);
      std::sort_heap(best.begin(), best.end());
      for (const ScoredNode& found : best) {
        part->targets.push_back(found.node);
        part->columns[0].push_back(sign * found.score);
      }
      part->end_list();
    }
    if (chunk.thread == 0) workers.progress(static_cast<double>(chunk.end) / nodes);
  });
  return result;
}

Matches nearest_neighbours(Workers& workers, Node nodes, std::span<const Feature> features,
                           const NearestOptions& options, const PairFilter& filter) {
  Matches result{.nodes_compared = nodes, .converged = true};
  result.lists.columns.resize(1);
  if (nodes == 0) return result;
  NeighbourDescent descent(workers, nodes, features, options, filter);
  const double all = static_cast<double>(nodes) * static_cast<double>(descent.width());
  descent.improve(0);
  for (result.converged = descent.exact(); !result.converged && result.iterations < options.iterations;) {
    const auto changes = static_cast<double>(descent.improve(static_cast<uint64_t>(++result.iterations)));
    result.converged = changes <= options.min_change * all;
    workers.progress(result.converged ? 1 : 1 - changes / all);
  }
  result.pairs_compared = descent.comparisons();
  for (Node v = 0; v < nodes; ++v) {
    WorkMeter::steps(descent.width() + 1);
    for (const ScoredNode& found : descent.list(v).first(std::min(options.per_node, descent.width()))) {
      if (found.node == kNoNode || found.score < options.cutoff || !filter.is_source(v)) break;
      result.lists.targets.push_back(found.node);
      result.lists.columns[0].push_back(found.score);
    }
    result.lists.end_list();
  }
  return result;
}

}  // namespace graft::algorithms
