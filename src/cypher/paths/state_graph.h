#pragma once

// Builds an acyclic graph whose paths are exactly the matching trails, and which is often far smaller than their list.
//
// 1. Explore each state once: a node, a place in the automaton, and the values of the folds that prune. Drop the states
//    that lead to no match. The paths of this graph are the matching walks.
// 2. Make each relationship a vertex between the states that it joins, and find the strong components. A walk that
//    repeats a relationship stays within one component in between.
// 3. Unfold the graph: add to each state the relationships that have been used in its component, and the values of the
//    remaining folds. Without cycles and such folds, the first graph is already the result.

#include <absl/container/flat_hash_map.h>

#include <span>
#include <tuple>
#include <vector>

#include "cypher/paths/state_space.h"
#include "cypher/paths/strong_components.h"

namespace graft::cypher {

class StateGraph {
 public:
  struct State {
    ProductState at;  // of a final state: one of the ends that it stands for
    uint32_t first_move = 0, end_move = 0;
  };
  struct Move {
    uint32_t to;
    uint32_t arc;  // kNoIndex: the end of a segment
  };

  // max_remembered: the most relationships that may repeat in one component, at most 64.
  StateGraph(StateSpace* space, uint32_t max_remembered);
  // Returns true when the graph is complete, or false if SearchContext::work has reached `until`. Throws NoSummary.
  bool build(uint64_t until);
  size_t state_count() const { return walks_.states.size() + trails_.states.size(); }

  // These methods require a complete graph. State 0 is the origin, and each final state stands for one class.
  std::span<const State> states() const { return result().states; }
  std::span<const Move> moves_from(uint32_t state) const { return result().moves_from(state); }
  const std::vector<uint32_t>& finals() const { return result().finals; }
  std::vector<uint32_t> topological_order() const;  // of the states that lead to a match
  void append_fold_results(uint32_t final, std::vector<graph::Value>* cells) const;

 private:
  struct Layer {
    std::vector<uint32_t> folds;  // those whose values this layer adds to the states
    std::vector<State> states;
    std::vector<graph::Value> values;  // by state and fold
    std::vector<Move> moves;
    std::vector<uint32_t> finals;
    uint32_t explored = 0;  // the states that have their moves

    std::span<const Move> moves_from(uint32_t state) const {
      return std::span(moves).subspan(states[state].first_move, states[state].end_move - states[state].first_move);
    }
    const graph::Value* values_of(uint32_t state) const { return values.data() + state * folds.size(); }
  };
  // What an unfolded state adds to a state of the walks.
  struct Memory {
    uint32_t walk;
    uint64_t used;  // a bit for each relationship of the component
  };
  enum class Phase : uint8_t { kExploring, kUnfolding, kComplete };

  const Layer& result() const { return is_unfolded_ ? trails_ : walks_; }
  bool is_final(const ProductState& state) const { return space_.automaton().is_end(state.place); }
  uint32_t key_of_candidate(const Layer& layer, uint32_t key, bool final);
  uint32_t add_state(Layer* layer, const ProductState& state);
  uint32_t walk_state(const ProductState& state, uint32_t place_key);
  uint32_t trail_state(const Memory& memory);
  void explore(uint32_t state);
  void unfold(uint32_t state);
  void trim(Layer* layer);
  bool cannot_repeat() const;
  void find_components();
  uint64_t bit_of(uint32_t vertex);

  StateSpace& space_;
  const uint32_t max_remembered_;
  Phase phase_ = Phase::kExploring;
  bool is_unfolded_ = false;
  Layer walks_, trails_;
  std::vector<graph::Value> candidate_;  // the values of the state that is being looked up
  absl::flat_hash_map<std::pair<graph::NodeId, uint32_t>, uint32_t> walk_numbers_;
  absl::flat_hash_map<std::tuple<uint32_t, uint32_t, uint64_t>, uint32_t> trail_numbers_;
  std::vector<Memory> memories_;  // by state of trails_

  // The vertices are the states of the walks, followed by the relationships.
  StrongComponents components_;
  std::vector<uint32_t> vertex_of_arc_;
  absl::flat_hash_map<uint32_t, uint64_t> bits_;        // by vertex
  absl::flat_hash_map<uint32_t, uint32_t> bit_counts_;  // by component
};

}  // namespace graft::cypher
