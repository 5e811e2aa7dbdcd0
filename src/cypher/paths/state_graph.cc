#include "cypher/paths/state_graph.h"

#include <algorithm>
#include <numeric>
#include <ranges>

#include "base/check.h"

namespace graft::cypher {

using graph::Value;

namespace {

// Lists of numbers by vertex, in one array.
class SuccessorLists {
 public:
  // each_pair(add) calls add(vertex, successor) for all pairs. It is called twice.
  template <class EachPair>
  SuccessorLists(size_t vertices, const EachPair& each_pair) : begins_(vertices + 2) {
    each_pair([&](uint32_t vertex, uint32_t) { ++begins_[vertex + 2]; });
    std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
    successors_.resize(begins_.back());
    each_pair([&](uint32_t vertex, uint32_t successor) { successors_[begins_[vertex + 1]++] = successor; });
  }
  std::span<const uint32_t> of(uint32_t vertex) const {
    return std::span(successors_).subspan(begins_[vertex], begins_[vertex + 1] - begins_[vertex]);
  }

 private:
  std::vector<uint32_t> begins_, successors_;
};

// Kahn's algorithm for the vertices that vertex 0 leads to. It leaves out those on and behind a cycle.
template <class Successors>
std::vector<uint32_t> order_from_origin(size_t vertices, const Successors& successors) {
  std::vector<uint32_t> order, waiting(vertices);
  for (uint32_t vertex = 0; vertex < vertices; ++vertex) {
    WorkMeter::steps(1);
    for (const uint32_t next : successors(vertex)) ++waiting[next];
  }
  if (waiting[0] == 0) order.push_back(0);
  for (size_t i = 0; i < order.size(); ++i) {
    WorkMeter::steps(1);
    for (const uint32_t next : successors(order[i])) {
      if (--waiting[next] == 0) order.push_back(next);
    }
  }
  return order;
}

}  // namespace

StateGraph::StateGraph(StateSpace* space, uint32_t max_remembered) : space_(*space), max_remembered_(max_remembered) {
  GRAFT_CHECK(max_remembered <= 64);
  const std::vector<PathFold>& folds = space->summary().folds;
  for (uint32_t i = 0; i < folds.size(); ++i) {
    const bool prunes = folds[i].guard != nullptr || !folds[i].step_tests.empty() ||
                        (!folds[i].signed_tests.empty() && space->automaton().search().signs_hold);
    if (folds[i].tells_paths_apart()) (prunes ? walks_ : trails_).folds.push_back(i);
  }
  candidate_.resize(walks_.folds.size());
  if (space_.start(walks_.folds, candidate_.data())) walk_state({space_.origin(), {}}, space_.key_of({}));
}

bool StateGraph::build(uint64_t until) {
  const uint64_t& work = space_.automaton().search().work;
  if (phase_ == Phase::kExploring) {
    for (; walks_.explored < walks_.states.size(); ++walks_.explored) {
      if (work >= until) return false;
      explore(walks_.explored);
    }
    walk_numbers_ = {};
    trim(&walks_);
    if (!walks_.finals.empty() && !cannot_repeat()) find_components();
    is_unfolded_ = !walks_.finals.empty() && (components_.has_cycle() || !trails_.folds.empty());
    phase_ = is_unfolded_ ? Phase::kUnfolding : Phase::kComplete;
    candidate_.resize(trails_.folds.size());
    if (is_unfolded_ && space_.start(trails_.folds, candidate_.data())) trail_state({0, 0});
  }
  if (phase_ == Phase::kUnfolding) {
    for (; trails_.explored < trails_.states.size(); ++trails_.explored) {
      if (work >= until) return false;
      unfold(trails_.explored);
    }
    trail_numbers_ = {};
    trim(&trails_);
    phase_ = Phase::kComplete;
  }
  return true;
}

// ---- States -------------------------------------------------------------------------------------------------------

// Final states differ only in what the statement reads.
uint32_t StateGraph::key_of_candidate(const Layer& layer, uint32_t key, bool final) {
  for (size_t i = 0; i < layer.folds.size(); ++i) {
    if (!final || space_.summary().folds[layer.folds[i]].result != kNoSlot)
      key = space_.key_with(key, layer.folds[i], candidate_[i]);
  }
  return key;
}

uint32_t StateGraph::add_state(Layer* layer, const ProductState& state) {
  constexpr size_t kBytesInTables = 32;
  space_.hold(sizeof(State) + kBytesInTables + candidate_.size() * sizeof(Value));
  const auto number = static_cast<uint32_t>(layer->states.size());
  layer->states.push_back({state});
  layer->values.insert(layer->values.end(), candidate_.begin(), candidate_.end());
  if (is_final(state)) layer->finals.push_back(number);
  return number;
}

uint32_t StateGraph::walk_state(const ProductState& state, uint32_t place_key) {
  const bool final = is_final(state);
  const graph::NodeId node = final && !space_.summary().observes_end ? graph::kNoId : state.node;
  const auto [entry, is_new] = walk_numbers_.try_emplace({node, key_of_candidate(walks_, place_key, final)});
  if (is_new) entry->second = add_state(&walks_, state);
  return entry->second;
}

uint32_t StateGraph::trail_state(const Memory& memory) {
  const ProductState& state = walks_.states[memory.walk].at;
  const uint32_t key = key_of_candidate(trails_, 0, is_final(state));
  const auto [entry, is_new] = trail_numbers_.try_emplace({memory.walk, key, memory.used});
  if (is_new) {
    entry->second = add_state(&trails_, state);
    memories_.push_back(memory);
  }
  return entry->second;
}

// ---- The walks ----------------------------------------------------------------------------------------------------

void StateGraph::explore(uint32_t number) {
  // Walks go round a cycle for ever if a fold takes a new value each time.
  constexpr size_t kMostStatesPerArc = 256;
  const ProductState state = walks_.states[number].at;
  if (is_final(state)) return;
  if (number > kMostStatesPerArc * space_.arc_count()) throw NoSummary();
  const auto first = static_cast<uint32_t>(walks_.moves.size());
  const auto take_values = [&] { std::copy_n(walks_.values_of(number), candidate_.size(), candidate_.begin()); };
  if (space_.may_end_segment(state)) {
    const ProductState after{state.node, space_.automaton().after_segment(state.place)};
    take_values();
    if (!is_final(after) || space_.accepts(walks_.folds, candidate_.data()))
      walks_.moves.push_back({walk_state(after, space_.key_of(after.place)), kNoIndex});
  }
  const StateSpace::ArcRange arcs = space_.arcs_from(state);
  space_.count_work(1 + arcs.end - arcs.begin);
  const Place after = space_.after_hop(state.place);
  const uint32_t place_key = space_.key_of(after);
  for (uint32_t arc = arcs.begin; arc < arcs.end; ++arc) {
    take_values();
    if (!space_.advance(walks_.folds, state.place.step, arc, candidate_.data())) continue;
    walks_.moves.push_back({walk_state({space_.arc(arc).to, after}, place_key), arc});
  }
  space_.hold((walks_.moves.size() - first) * sizeof(Move));
  walks_.states[number].first_move = first;
  walks_.states[number].end_move = static_cast<uint32_t>(walks_.moves.size());
}

// Removes the moves to states that lead to no match.
void StateGraph::trim(Layer* layer) {
  const SuccessorLists predecessors(layer->states.size(), [&](const auto& add) {
    for (uint32_t state = 0; state < layer->states.size(); ++state) {
      WorkMeter::steps(1);
      for (const Move& move : layer->moves_from(state)) add(move.to, state);
    }
  });
  std::vector<uint8_t> is_alive(layer->states.size());
  std::vector<uint32_t> alive = layer->finals;
  for (const uint32_t state : alive) is_alive[state] = 1;
  for (size_t i = 0; i < alive.size(); ++i) {
    WorkMeter::steps(1);
    for (const uint32_t before : predecessors.of(alive[i])) {
      if (std::exchange(is_alive[before], 1) == 0) alive.push_back(before);
    }
  }
  if (alive.size() == layer->states.size()) return;
  for (State& state : layer->states) {
    WorkMeter::steps(1);
    const auto moves = std::span(layer->moves).subspan(state.first_move, state.end_move - state.first_move);
    state.end_move -= static_cast<uint32_t>(
        std::ranges::remove_if(moves, [&](const Move& move) { return !is_alive[move.to]; }).size());
  }
}

// ---- The trails ---------------------------------------------------------------------------------------------------

// If all steps have one direction, a walk can only repeat a relationship around a cycle of nodes. This test for such
// cycles is much cheaper than the components.
bool StateGraph::cannot_repeat() const {
  const PathAutomaton& automaton = space_.automaton();
  for (uint32_t step = 0; step < automaton.step_count(); ++step) {
    const graph::Direction direction = automaton.step(step).pattern->direction;
    if (direction == graph::Direction::kBoth || direction != automaton.step(0).pattern->direction) return false;
  }
  absl::flat_hash_map<graph::NodeId, uint32_t> numbers;
  std::vector<uint32_t> node_of_state;
  for (const State& state : walks_.states) {
    WorkMeter::steps(1);
    node_of_state.push_back(numbers.try_emplace(state.at.node, static_cast<uint32_t>(numbers.size())).first->second);
  }
  const SuccessorLists lists(numbers.size(), [&](const auto& add) {
    for (uint32_t state = 0; state < walks_.states.size(); ++state) {
      WorkMeter::steps(1);
      for (const Move& move : walks_.moves_from(state)) {
        if (move.arc != kNoIndex) add(node_of_state[state], node_of_state[move.to]);
      }
    }
  });
  const auto successors = [&](uint32_t node) { return lists.of(node); };
  const auto reached = [&](uint32_t node) { return node == 0 || !lists.of(node).empty(); };
  const std::vector<uint32_t> order = order_from_origin(numbers.size(), successors);
  return std::ranges::count_if(order, reached) ==
         std::ranges::count_if(std::views::iota(uint32_t{0}, static_cast<uint32_t>(numbers.size())), reached);
}

void StateGraph::find_components() {
  const auto state_count = static_cast<uint32_t>(walks_.states.size());
  absl::flat_hash_map<uint64_t, uint32_t> vertices;
  space_.hold(space_.arc_count() * (24 + StrongComponents::kBytesPerVertex) +
              state_count * StrongComponents::kBytesPerVertex);
  vertex_of_arc_.assign(space_.arc_count(), kNoIndex);
  for (uint32_t state = 0; state < state_count; ++state) {
    WorkMeter::steps(1);
    for (const Move& move : walks_.moves_from(state)) {
      if (move.arc == kNoIndex || vertex_of_arc_[move.arc] != kNoIndex) continue;
      const auto next = static_cast<uint32_t>(state_count + vertices.size());
      vertex_of_arc_[move.arc] = vertices.try_emplace(space_.resource_of(move.arc), next).first->second;
    }
  }
  const SuccessorLists lists(state_count + vertices.size(), [&](const auto& add) {
    for (uint32_t state = 0; state < state_count; ++state) {
      WorkMeter::steps(1);
      for (const Move& move : walks_.moves_from(state)) {
        add(state, move.arc == kNoIndex ? move.to : vertex_of_arc_[move.arc]);
        if (move.arc != kNoIndex) add(vertex_of_arc_[move.arc], move.to);
      }
    }
  });
  components_.set_vertex_count(state_count + vertices.size());
  const auto successors = [&](uint32_t vertex, std::vector<uint32_t>* out) {
    for (const uint32_t next : lists.of(vertex)) out->push_back(next);
  };
  components_.search(0, successors, [] { return false; });
}

uint64_t StateGraph::bit_of(uint32_t vertex) {
  const auto [entry, is_new] = bits_.try_emplace(vertex);
  if (is_new) {
    const uint32_t position = bit_counts_[components_.component_of(vertex)]++;
    if (position >= max_remembered_) throw NoSummary();
    entry->second = uint64_t{1} << position;
  }
  return entry->second;
}

void StateGraph::unfold(uint32_t number) {
  const Memory memory = memories_[number];
  const uint32_t step = walks_.states[memory.walk].at.place.step;
  const auto first = static_cast<uint32_t>(trails_.moves.size());
  const auto together = [&](uint32_t a, uint32_t b) {
    return components_.component_of(a) == components_.component_of(b);
  };
  space_.count_work(1 + walks_.moves_from(memory.walk).size());
  for (const Move& move : walks_.moves_from(memory.walk)) {
    uint64_t used = memory.used != 0 && together(memory.walk, move.to) ? memory.used : 0;
    if (components_.has_cycle() && move.arc != kNoIndex && components_.is_on_cycle(vertex_of_arc_[move.arc])) {
      const uint32_t vertex = vertex_of_arc_[move.arc];
      if (together(vertex, memory.walk) && (memory.used & bit_of(vertex)) != 0) continue;
      if (together(vertex, move.to)) used |= bit_of(vertex);
    }
    std::copy_n(trails_.values_of(number), candidate_.size(), candidate_.begin());
    if (move.arc != kNoIndex && !space_.advance(trails_.folds, step, move.arc, candidate_.data())) continue;
    if (is_final(walks_.states[move.to].at) && !space_.accepts(trails_.folds, candidate_.data())) continue;
    trails_.moves.push_back({trail_state({move.to, used}), move.arc});
  }
  space_.hold((trails_.moves.size() - first) * sizeof(Move));
  trails_.states[number].first_move = first;
  trails_.states[number].end_move = static_cast<uint32_t>(trails_.moves.size());
}

// ---- The result ---------------------------------------------------------------------------------------------------

std::vector<uint32_t> StateGraph::topological_order() const {
  if (finals().empty()) return {};
  return order_from_origin(states().size(),
                           [&](uint32_t state) { return moves_from(state) | std::views::transform(&Move::to); });
}

void StateGraph::append_fold_results(uint32_t final, std::vector<Value>* cells) const {
  const std::vector<PathFold>& folds = space_.summary().folds;
  for (uint32_t fold = 0; fold < folds.size(); ++fold) {
    if (folds[fold].result == kNoSlot) continue;
    const bool is_late = std::ranges::contains(trails_.folds, fold);
    const Layer& layer = is_late ? trails_ : walks_;
    const Value* values = layer.values_of(is_late || !is_unfolded_ ? final : memories_[final].walk);
    cells->push_back(space_.steps(fold).result(values[std::ranges::find(layer.folds, fold) - layer.folds.begin()]));
  }
}

}  // namespace graft::cypher
