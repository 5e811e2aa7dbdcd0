#include "algorithms/embeddings.h"

#include <atomic>
#include <cmath>
#include <numeric>

#include "algorithms/walks.h"

namespace graft::algorithms {
namespace {

class VectorRows {
 public:
  VectorRows(size_t rows, size_t dimension) : dimension_(dimension), values_(filled<float>(rows * dimension)) {}
  std::span<float> operator[](size_t row) { return {values_.data() + row * dimension_, dimension_}; }
  Column column(Node nodes) const {
    return Column::of(tabulate<double>(values_.size(), [&](size_t i) { return values_[i]; }))
        .as_lists(nodes, dimension_);
  }

 private:
  size_t dimension_;
  std::vector<float> values_;
};

// In lanes, which the compiler can keep in a vector register.
float dot_product(std::span<const float> a, std::span<const float> b) {
  constexpr size_t kLanes = 16;
  float sums[kLanes] = {};
  size_t i = 0;
  for (; i + kLanes <= a.size(); i += kLanes) {
    for (size_t lane = 0; lane < kLanes; ++lane) sums[lane] += a[i + lane] * b[i + lane];
  }
  for (; i < a.size(); ++i) sums[0] += a[i] * b[i];
  for (size_t lane = 0; lane < 4; ++lane) sums[lane] += sums[lane + 4] + (sums[lane + 8] + sums[lane + 12]);
  return (sums[0] + sums[1]) + (sums[2] + sums[3]);
}

void add_scaled(std::span<float> to, std::span<const float> from, double factor) {
  WorkMeter::steps(to.size() / 4 + 1);
  const auto scale = static_cast<float>(factor);
  for (size_t i = 0; i < to.size(); ++i) to[i] += scale * from[i];
}

double inverse_length(std::span<const float> vector) {
  const double length = std::sqrt(dot_product(vector, vector));
  return length > 0 && std::isfinite(length) ? 1 / length : 1;
}

void make_unit_length(std::span<float> vector) {
  const auto factor = static_cast<float>(inverse_length(vector));
  for (float& value : vector) value *= factor;
}

// A third of the entries are plus or minus `size` (Achlioptas 2003).
void fill_sparse_random(std::span<float> vector, double size, SplitMix random) {
  WorkMeter::steps(vector.size() + 1);
  const float entries[6] = {static_cast<float>(size), static_cast<float>(-size)};
  for (float& value : vector) value = entries[random.below(6)];
}

VectorRows first_vectors(Workers& workers, const Graph& graph, std::span<const uint64_t> keys,
                         const FastRpOptions& options) {
  const double size = std::sqrt(3 / static_cast<double>(options.dimension));
  size_t inputs = 0;
  for (const Column* feature : options.features) inputs += graph.nodes() == 0 ? 0 : feature->end(0);
  VectorRows basis(inputs, options.property_dimension), vectors(graph.nodes(), options.dimension);
  for (size_t i = 0; i < inputs; ++i) fill_sparse_random(basis[i], size, {~options.seed, i});
  workers.for_chunks(graph.nodes(), kChunkNodes, [&](const Chunk& chunk) {
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      const double degree = std::max(1.0, static_cast<double>(graph.degree(v)));
      fill_sparse_random(vectors[v].first(options.dimension - options.property_dimension),
                         size * std::pow(degree, options.normalization), {options.seed, keys[v]});
      size_t input = 0;
      for (const Column* feature : options.features) {
        for (size_t at = feature->begin(v); at < feature->end(v); ++at)
          add_scaled(vectors[v].last(options.property_dimension), basis[input++], feature->number(at));
      }
    }
  });
  return vectors;
}

// Nodes are dealt into shards, and the pairs of some thousand walks into buckets by the shards of their two nodes.
// Buckets that share no shard are trained at the same time (Lerer et al. 2019), so no two threads touch one vector.
class SkipGram {
 public:
  SkipGram(Workers& workers, const Graph& graph, const Node2VecOptions& options)
      : workers_(workers),
        options_(options),
        nodes_(graph.nodes()),
        shards_(std::clamp<Node>(nodes_ / 256, 1, 16)),
        walks_(graph, {options.walk_length, options.return_factor, options.in_out_factor, options.seed}),
        centres_(nodes_, options.dimension),
        contexts_(nodes_, options.dimension) {
    for (Node v = 0; v < nodes_; ++v) {
      WorkMeter::steps(options.dimension);
      SplitMix random(options.seed + 1, v);
      for (float& value : centres_[v])
        value = static_cast<float>((random.fraction() - 0.5) / static_cast<double>(options.dimension));
      if (options.unit_start) make_unit_length(centres_[v]);
    }
    count_visits();
  }

  double train_epoch(size_t epoch) {
    constexpr Node kEpisodeWalks = 2048;
    const auto all_rounds = static_cast<double>(options_.epochs * options_.walks_per_node);
    double loss = 0;
    for (size_t round = 0; round < options_.walks_per_node; ++round) {
      for (Node first = 0, count = 0; first < nodes_; first += count) {
        count = std::min(kEpisodeWalks, nodes_ - first);
        const double done =
            (static_cast<double>(epoch * options_.walks_per_node + round) + static_cast<double>(first) / nodes_) /
            all_rounds;
        workers_.progress(done);
        ++episode_;
        loss += train_episode(pairs_of(round, first, count),
                              std::lerp(options_.first_learning_rate, options_.last_learning_rate, done));
      }
    }
    return loss;
  }

  Column take() {
    contexts_ = VectorRows(0, 0);
    return centres_.column(nodes_);
  }

 private:
  using Buckets = std::vector<std::vector<std::pair<Node, Node>>>;

  void count_visits() {
    constexpr double kEntriesPerNode = 16;
    std::vector<uint64_t> visits = filled<uint64_t>(nodes_);
    workers_.for_chunks(nodes_, 64, [&](const Chunk& chunk) {
      std::vector<Node> walk;
      for (Node v = chunk.begin; v < chunk.end; ++v) {
        for (size_t round = 0; round < options_.walks_per_node; ++round) {
          walks_.walk(round, v, &walk);
          for (const Node w : walk) std::atomic_ref(visits[w]).fetch_add(1, std::memory_order_relaxed);
        }
      }
    });
    const auto all = static_cast<double>(std::accumulate(visits.begin(), visits.end(), uint64_t{0}));
    keep_ = tabulate<float>(nodes_, [&](size_t v) {
      const double ratio = options_.positive_sampling * all / static_cast<double>(visits[v]);
      return std::min(1.0, std::sqrt(ratio) + ratio);
    });
    const std::vector<double> share = tabulate<double>(
        nodes_, [&](size_t v) { return std::pow(static_cast<double>(visits[v]), options_.negative_exponent); });
    const double unit = std::accumulate(share.begin(), share.end(), 0.0) / (kEntriesPerNode * nodes_);
    noise_.resize(shards_);
    for (Node v = 0; v < nodes_; ++v) {
      const auto entries = static_cast<size_t>(std::ceil(share[v] / unit));
      WorkMeter::steps(entries);
      noise_[v % shards_].insert(noise_[v % shards_].end(), entries, v);
    }
  }

  std::vector<Buckets> pairs_of(size_t round, Node first, Node count) {
    constexpr Node kChunkWalks = 64;
    const size_t reach = options_.window / 2;
    std::vector<Buckets> parts(Workers::chunks(count, kChunkWalks), Buckets(size_t{shards_} * shards_));
    workers_.for_chunks(count, kChunkWalks, [&](const Chunk& chunk) {
      SplitMix random(options_.seed + 2, episode_ << 32 | chunk.number);
      std::vector<Node> walk;
      for (Node v = chunk.begin; v < chunk.end; ++v) {
        walks_.walk(round, first + v, &walk);
        for (size_t i = 0; i < walk.size(); ++i) {
          if (random.fraction() >= keep_[walk[i]]) continue;
          for (size_t j = i - std::min(i, reach); j <= i + reach && j < walk.size(); ++j) {
            WorkMeter::steps(1);
            if (j != i)
              parts[chunk.number][walk[i] % shards_ * shards_ + walk[j] % shards_].emplace_back(walk[i], walk[j]);
          }
        }
      }
    });
    return parts;
  }

  double train_episode(const std::vector<Buckets>& parts, double rate) {
    std::vector<double> losses(shards_);
    for (Node shift = 0; shift < shards_; ++shift) {
      workers_.for_chunks(shards_, 1, [&](const Chunk& chunk) {
        const Node other = (chunk.begin + shift) % shards_, bucket = chunk.begin * shards_ + other;
        const std::vector<Node>& noise = noise_[other];
        SplitMix random(options_.seed + 3, episode_ << 32 | bucket);
        std::vector<float> change(options_.dimension);
        double loss = 0;
        for (const Buckets& part : parts) {
          for (const auto& [centre, context] : part[bucket]) {
            std::ranges::fill(change, 0.0F);
            loss += learn(centre, context, 1, rate, change);
            for (size_t i = 0; i < options_.negative_samples; ++i)
              loss += learn(centre, noise[random.next() % noise.size()], -1, rate, change);
            add_scaled(centres_[centre], change, 1);
          }
        }
        losses[chunk.begin] += loss;
      });
    }
    return std::accumulate(losses.begin(), losses.end(), 0.0);
  }

  // One step of logistic regression. sign: whether the two nodes belong together. Returns the loss.
  double learn(Node centre, Node context, float sign, double rate, std::span<float> change) {
    constexpr float kCertain = 20;
    const float odds =
        std::exp(-std::clamp(sign * dot_product(centres_[centre], contexts_[context]), -kCertain, kCertain));
    const double step = rate * sign * odds / (1 + odds);
    add_scaled(change, contexts_[context], step);
    add_scaled(contexts_[context], centres_[centre], step);
    return std::log(1 + odds);
  }

  Workers& workers_;
  const Node2VecOptions& options_;
  const Node nodes_, shards_;
  const BiasedWalks walks_;
  VectorRows centres_, contexts_;
  std::vector<float> keep_;               // the probability that a visit is learned from
  std::vector<std::vector<Node>> noise_;  // each shard's nodes, repeated in proportion to their sampling weight
  uint64_t episode_ = 0;
};

}  // namespace

Column fast_rp(Workers& workers, const Graph& graph, std::span<const uint64_t> keys, const FastRpOptions& options) {
  const Node nodes = graph.nodes();
  VectorRows sum(nodes, options.dimension);
  {
    VectorRows last = first_vectors(workers, graph, keys, options), next(nodes, options.dimension);
    for (Node v = 0; v < nodes && options.self_influence != 0; ++v)
      add_scaled(sum[v], last[v], options.self_influence * inverse_length(last[v]));
    for (size_t i = 0; i < options.iteration_weights.size(); ++i) {
      workers.for_chunks(nodes, 256, [&](const Chunk& chunk) {
        for (Node v = chunk.begin; v < chunk.end; ++v) {
          std::ranges::fill(next[v], 0.0F);
          graph.for_edges(v, [&](Node w, double weight) { add_scaled(next[v], last[w], weight); });
          make_unit_length(next[v]);
          add_scaled(sum[v], next[v], options.iteration_weights[i]);
        }
      });
      std::swap(last, next);
      workers.progress(static_cast<double>(i + 1) / static_cast<double>(options.iteration_weights.size()));
    }
  }
  return sum.column(nodes);
}

TrainedEmbeddings node2vec(Workers& workers, const Graph& graph, const Node2VecOptions& options) {
  SkipGram model(workers, graph, options);
  TrainedEmbeddings result;
  for (size_t epoch = 0; epoch < options.epochs && graph.nodes() > 0; ++epoch)
    result.losses.push_back(model.train_epoch(epoch));
  result.vectors = model.take();
  return result;
}

}  // namespace graft::algorithms
