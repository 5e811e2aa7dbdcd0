#include "algorithms/communities.h"

#include <cmath>
#include <numeric>

#include "algorithms/centrality.h"
#include "algorithms/components.h"

namespace graft::algorithms {
namespace {

// More blocks mean fewer repeated decisions, but shorter parallel loops.
constexpr Node kDecisionBlocks = 64, kDecisionChunk = 256;

// decide(tally, node) runs on any thread; apply(tally, node) on the caller's, in order, after its block has decided.
void decide_in_blocks(Workers& workers, PerThread<Tally>& tallies, Node nodes, Node blocks, const auto& decide,
                      const auto& apply) {
  const auto size = static_cast<Node>(Workers::chunks(nodes, blocks));
  for (Node first = 0, count = 0; first < nodes; first += count) {
    count = std::min(size, nodes - first);
    WorkMeter::steps(count);
    workers.for_chunks(count, kDecisionChunk, [&](const Chunk& chunk) {
      Tally& tally = tallies.get(chunk, nodes);
      for (Node i = chunk.begin; i < chunk.end; ++i) decide(tally, first + i);
    });
    Tally& tally = tallies.get({}, nodes);
    for (Node i = 0; i < count; ++i) apply(tally, first + i);
  }
}

// The members of each part, as its list.
Adjacency members_of(const std::vector<Node>& part, Node parts) {
  return from_edges(parts, {part, all_nodes(static_cast<Node>(part.size())), {}}, false);
}

Node parts_per_chunk(Node parts) { return parts / 256 + 1; }

// One level: a graph whose nodes are groups of the input's nodes, and a community for each.
class ModularityLevel {
 public:
  ModularityLevel(Workers& workers, const Graph& graph, const ModularityOptions& options)
      : workers_(workers),
        options_(options),
        graph_(graph),
        volume_(weighted_degrees(workers, graph)),
        tallies_(workers) {
    whole_ = std::accumulate(volume_.begin(), volume_.end(), 0.0);
    scale_ = whole_ == 0 ? 0 : options.resolution / whole_;
    community_ = options.start.empty() ? all_nodes(graph.nodes())
                                       : std::vector<Node>(options.start.begin(), options.start.end());
  }

  Node nodes() const { return graph_.nodes(); }
  Node communities() const { return communities_; }
  const std::vector<Node>& community() const { return community_; }

  // Moves nodes to the communities of their neighbours while that raises the modularity.
  void move_nodes() {
    sum_volumes();
    std::vector<uint8_t> state = filled<uint8_t>(nodes(), kActive);
    std::vector<Move> moves = filled<Move>(nodes());
    for (int64_t round = 0; round < options_.rounds; ++round) {
      double gained = 0;
      const auto decide = [&](Tally& tally, Node v) {
        moves[v] = (std::exchange(state[v], 0) & kActive) != 0 ? best_move(tally, v) : Move();
      };
      const auto apply = [&](Tally& tally, Node v) {
        if (moves[v].to == kNoNode) return;
        if ((state[v] & kOutdated) != 0) {
          moves[v] = best_move(tally, v);
          state[v] = 0;
        }
        if (moves[v].to != kNoNode) gained += make_move(v, moves[v], state.data());
      };
      decide_in_blocks(workers_, tallies_, nodes(), kDecisionBlocks, decide, apply);
      if (2 * gained <= options_.tolerance * whole_) break;
    }
  }

  // Splits the communities into their connected parts, which never lowers the modularity. Returns the new modularity.
  double settle() {
    DisjointSets sets(nodes());
    std::vector<double> inside = filled<double>(nodes()), loops = filled<double>(nodes());
    sets.unite_along(workers_, graph_, [&](Node v, Node w, double weight) {
      const bool same = community_[v] == community_[w];
      (w == v ? loops : inside)[v] += same ? weight : 0;
      return w < v && same;
    });
    community_ = std::move(sets).roots();
    communities_ = number_parts(&community_);
    sum_volumes();
    inside_ = std::move(inside);
    double sum = std::accumulate(inside_.begin(), inside_.end(), std::accumulate(loops.begin(), loops.end(), 0.0));
    for (const double total : total_) sum -= scale_ * total * total;
    return whole_ == 0 ? 0 : sum / whole_;
  }

  // After settle(): divides each community into well-connected groups, which can move by themselves on the next level.
  std::vector<Node> refine(uint64_t pass) {
    const Adjacency members = members_of(community_, communities_);
    Groups groups{all_nodes(nodes()), volume_, std::move(inside_), filled<uint8_t>(nodes(), 1)};
    workers_.for_chunks(communities_, parts_per_chunk(communities_), [&](const Chunk& chunk) {
      Tally& tally = tallies_.get(chunk, nodes());
      std::vector<Candidate> candidates;
      for (Node c = chunk.begin; c < chunk.end; ++c) {
        SplitMix random(options_.seed, pass << 32 | c);
        for (const Node v : members.graph().neighbours(c)) join_group(v, tally, &groups, &candidates, &random);
      }
    });
    return std::move(groups.of);
  }

  // Continues with one node for each group. Groups are numbered from 0, and lie within communities.
  void aggregate(const std::vector<Node>& group, Node groups) {
    const Adjacency members = members_of(group, groups);
    std::vector<double> volume = filled<double>(groups);
    std::vector<Node> community = filled<Node>(groups);
    const auto fill = [&](const Chunk& chunk, Adjacency* part) {
      Tally& tally = tallies_.get(chunk, nodes());
      for (Node g = chunk.begin; g < chunk.end; ++g) {
        for (const Node v : members.graph().neighbours(g)) {
          tally.expect(graph_.degree(v));
          graph_.for_edges(v, [&](Node w, double weight) { tally.add(group[w], weight); });
          volume[g] += volume_[v];
          community[g] = community_[v];
        }
        tally.drain([&](Node target, double weight) {
          part->targets.push_back(target);
          part->columns[0].push_back(weight);
        });
        part->end_list();
      }
    };
    const uint64_t most = std::min<uint64_t>(graph_.targets.size(), uint64_t{groups} * groups);
    lists_ = build_lists(workers_, groups, parts_per_chunk(groups), 1, most, fill);
    graph_ = lists_.graph();
    volume_ = std::move(volume);
    community_ = std::move(community);
  }

 private:
  static constexpr uint8_t kActive = 1;    // a neighbour has moved to another community than this node's
  static constexpr uint8_t kOutdated = 2;  // a neighbour has moved since the node decided

  struct Move {
    Node to = kNoNode;
    double weight = 0;  // the weight of the node's relationships into `to`, minus the weight into its own community
  };
  struct Groups {
    std::vector<Node> of;
    std::vector<double> volume, outward;  // outward: the weight to the rest of the community
    std::vector<uint8_t> alone;
  };
  struct Candidate {
    Node group;
    double weight, gain;
  };

  void sum_volumes() {
    total_ = filled<double>(nodes());
    for (Node v = 0; v < nodes(); ++v) total_[community_[v]] += volume_[v];
  }

  Move best_move(Tally& tally, Node v) const {
    const Node* const community = community_.data();
    tally.expect(graph_.degree(v));
    graph_.for_edges(v, [&](Node w, double weight) {
      if (w != v) tally.add(community[w], weight);
    });
    const Node own = community[v];
    const double at_home = tally.sum(own), cost = scale_ * volume_[v];
    double best = at_home - cost * (total_[own] - volume_[v]);
    Move move;
    tally.drain([&](Node c, double weight) {
      if (weight <= best || c == own) return;  // spares most look-ups of the volume
      if (const double gain = weight - cost * total_[c]; gain > best) {
        best = gain;
        move = {c, weight - at_home};
      }
    });
    return move;
  }

  // The volumes may have changed since the node decided. Returns the gain.
  double make_move(Node v, const Move& move, uint8_t* state) {
    constexpr double kRounding = 1e-12;
    const double gain = move.weight - scale_ * volume_[v] * (total_[move.to] - total_[community_[v]] + volume_[v]);
    if (gain <= kRounding * volume_[v]) {
      state[v] = kActive;
      return 0;
    }
    total_[community_[v]] -= volume_[v];
    total_[move.to] += volume_[v];
    community_[v] = move.to;
    const Node* const community = community_.data();
    for (const Node w : graph_.neighbours(v)) state[w] |= community[w] == move.to ? kOutdated : kOutdated | kActive;
    return gain;
  }

  void join_group(Node v, Tally& tally, Groups* groups, std::vector<Candidate>* candidates, SplitMix* random) const {
    const Node own = community_[v];
    const auto well_connected = [&](Node g) {
      return groups->outward[g] >= scale_ * groups->volume[g] * (total_[own] - groups->volume[g]);
    };
    if (groups->alone[v] == 0 || !well_connected(v)) return;
    tally.expect(graph_.degree(v));
    graph_.for_edges(v, [&](Node w, double weight) {
      if (community_[w] == own && w != v) tally.add(groups->of[w], weight);
    });
    candidates->clear();
    tally.drain([&](Node g, double weight) {
      const double gain = weight - scale_ * volume_[v] * groups->volume[g];
      if (gain > 0 && well_connected(g)) candidates->push_back({g, weight, gain});
    });
    if (candidates->empty()) return;
    const Candidate chosen = draw(candidates, random);
    groups->of[v] = chosen.group;
    groups->volume[chosen.group] += volume_[v];
    groups->outward[chosen.group] += groups->outward[v] - 2 * chosen.weight;
    groups->alone[v] = groups->alone[chosen.group] = 0;
  }

  // With a probability in proportion to exp(gain / randomness).
  Candidate draw(std::vector<Candidate>* candidates, SplitMix* random) const {
    constexpr double kNegligible = -20;
    const Candidate best = *std::ranges::max_element(*candidates, {}, &Candidate::gain);
    if (options_.randomness == 0 || candidates->size() == 1) return best;
    double sum = 0;
    for (Candidate& candidate : *candidates) {
      const double exponent = (candidate.gain - best.gain) / options_.randomness;
      candidate.gain = sum += exponent < kNegligible ? 0 : std::exp(exponent);
    }
    const auto found = std::ranges::upper_bound(*candidates, random->fraction() * sum, {}, &Candidate::gain);
    return found == candidates->end() ? best : *found;
  }

  Workers& workers_;
  const ModularityOptions& options_;
  Adjacency lists_;  // behind graph_, after the first level; not sorted
  Graph graph_;
  std::vector<double> volume_;  // by node: the weight of its relationships
  std::vector<double> inside_;  // by node: the weight of its relationships within its community
  std::vector<double> total_;   // by community: its volume
  std::vector<Node> community_;
  Node communities_ = 0;
  double whole_ = 0, scale_ = 0;
  PerThread<Tally> tallies_;
};

}  // namespace

Communities maximise_modularity(Workers& workers, const Graph& graph, const ModularityOptions& options) {
  Communities result;
  ModularityLevel level(workers, graph, options);
  std::vector<Node> node_of = all_nodes(graph.nodes());
  for (uint64_t pass = 0;; ++pass) {
    level.move_nodes();
    const double modularity = level.settle();
    const bool gained = pass == 0 || modularity - result.modularities.back() > options.tolerance;
    if (gained) result.modularities.emplace_back();
    if (pass == 0 || (gained && options.keep_levels)) result.levels.emplace_back();
    result.modularities.back() = modularity;
    result.levels.back() = tabulate<Node>(graph.nodes(), [&](size_t v) { return level.community()[node_of[v]]; });
    workers.progress(1 - 1 / static_cast<double>(pass + 2));
    result.converged = level.communities() == level.nodes() || (!gained && !options.refine);
    if (result.converged || std::ssize(result.modularities) >= options.levels) break;
    std::vector<Node> group = options.refine ? level.refine(pass) : level.community();
    Node groups = number_parts(&group);
    // A refinement that merges next to nothing would take too many passes.
    if (level.nodes() - groups <= (level.nodes() - level.communities()) / 16) {
      group = level.community();
      groups = level.communities();
    }
    for (Node& node : node_of) node = group[node];
    level.aggregate(group, groups);
  }
  for (std::vector<Node>& parts : result.levels) name_by_first_node(&parts);
  return result;
}

Labels propagate_labels(Workers& workers, const Graph& graph, const Graph& incoming, std::vector<Node> start,
                        const PropagationOptions& options) {
  Labels result{std::move(start)};
  std::vector<Node>& labels = result.labels;
  std::vector<Node> chosen = filled<Node>(graph.nodes());
  std::vector<uint8_t> outdated = filled<uint8_t>(graph.nodes(), 1);
  PerThread<Tally> tallies(workers);
  bool changed = true;
  const auto decide = [&](Tally& tally, Node v) {
    if (std::exchange(outdated[v], 0) == 0) return;
    tally.expect(graph.degree(v));
    graph.for_edges(v, [&](Node w, double weight) {
      tally.add(labels[w], options.node_weights.empty() ? weight : weight * options.node_weights[w]);
    });
    chosen[v] = labels[v];
    double most = -1;
    tally.drain([&](Node label, double weight) {
      if (weight < most || (weight == most && label > chosen[v])) return;
      most = weight;
      chosen[v] = label;
    });
  };
  const auto apply = [&](Tally& tally, Node v) {
    if (!options.synchronous) decide(tally, v);
    if (std::exchange(labels[v], chosen[v]) == chosen[v]) return;
    changed = true;
    for (const Node w : incoming.neighbours(v)) outdated[w] = 1;
  };
  for (; changed && result.iterations < options.iterations; ++result.iterations) {
    changed = false;
    decide_in_blocks(workers, tallies, graph.nodes(), options.synchronous ? 1 : kDecisionBlocks, decide, apply);
    workers.progress(static_cast<double>(result.iterations + 1) / static_cast<double>(options.iterations));
  }
  result.converged = !changed;
  return result;
}

}  // namespace graft::algorithms
