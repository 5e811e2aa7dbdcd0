#include "cypher/paths/distances.h"

#include <algorithm>

namespace graft::cypher {

namespace {

uint64_t add_lengths(uint64_t a, uint64_t b) { return b > kUnbounded - a ? kUnbounded : a + b; }

}  // namespace

Distances::Distances(PathAutomaton* forward, PathAutomaton* backward)
    : forward_(forward), backward_(backward), corridor_(forward), rest_forward_(forward), rest_backward_(backward) {}

void Distances::start_at(graph::NodeId from) {
  from_ = from;
  between_ = false;
  forward_.start({from, {}});
}

std::optional<Meeting> Distances::start_between(graph::NodeId from, graph::NodeId to, uint64_t max_length) {
  start_at(from);
  backward_.start({to, {}});
  between_ = true;
  horizon_.reset();
  const std::optional<Meeting> meeting = meet(&forward_, &backward_, max_length);
  if (meeting) shortest_ = meeting->length;
  return meeting;
}

bool Distances::trace(const Meeting& meeting, Route* route) {
  const BreadthFirst::Visit &head = forward_[meeting.forward], &tail = backward_[meeting.backward];
  const PathAutomaton::Step& step = forward_.automaton().step(head.step);
  const uint64_t rounds = uint64_t{head.rounds} + tail.rounds + (head.step == step.first ? 0 : 1);
  if (!head.exact || !tail.exact || rounds < step.min) return false;
  forward_.trace(meeting.forward, route);
  backward_.trace(meeting.backward, &tail_);
  const auto length = static_cast<uint32_t>(meeting.length);
  route->nodes.insert(route->nodes.end(), tail_.nodes.rbegin() + 1, tail_.nodes.rend());
  route->relationships.insert(route->relationships.end(), tail_.relationships.rbegin(), tail_.relationships.rend());
  for (size_t i = tail_.segment_ends.size(); i-- > 0;)
    route->segment_ends.push_back({length - tail_.segment_ends[i].hops, 0});
  route->segment_ends.push_back({length, 0});
  if (!forward_.automaton().pattern().trail) return true;
  const bool acyclic = forward_.automaton().pattern().acyclic;
  const std::vector<uint64_t>& all = acyclic ? route->nodes : route->relationships;
  std::vector<uint64_t>& behind = acyclic ? tail_.nodes : tail_.relationships;
  std::sort(behind.begin(), behind.end());
  return std::none_of(all.begin(), all.begin() + head.depth,
                      [&](uint64_t id) { return std::binary_search(behind.begin(), behind.end(), id); });
}

uint64_t Distances::estimate(const ProductState& state, uint64_t depth, uint64_t bound) {
  if (between_ && (!horizon_ || (corridor_is_cut_ && bound > *horizon_))) widen_corridor(bound);
  if (!between_) return estimate_by_tree(state, depth, bound);
  const uint32_t match = corridor_.nearest_match(backward_.automaton(), state);
  const uint64_t length = match == BreadthFirst::kNone ? kUnbounded : depth + corridor_[match].depth;
  return corridor_is_cut_ ? std::min(length, add_lengths(horizon_.value_or(0), 1)) : length;
}

void Distances::expand_back(const ProductState& state, uint64_t depth, uint64_t bound, uint64_t max_length,
                            std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships) {
  if (between_ && !horizon_) widen_corridor(bound);
  if (between_ && (!corridor_is_cut_ || max_length <= horizon_))
    corridor_.expand_into_visited(&backward_.automaton(), state, max_length - depth, nodes, relationships);
  else backward_.automaton().expand(state, nodes, relationships);
}

uint64_t Distances::estimate_by_tree(const ProductState& state, uint64_t depth, uint64_t bound) {
  while (true) {
    const uint32_t match = forward_.nearest_match(backward_.automaton(), state);
    if (match != BreadthFirst::kNone) return depth + forward_[match].depth;
    const uint64_t length = add_lengths(depth, forward_.unknown_distance());
    if (length == kUnbounded || length > bound) return length;
    forward_.expand_level();
  }
}

void Distances::widen_corridor(uint64_t bound) {
  // The lead over the shortest walk doubles, so that a long detour does not cost a corridor for each of its steps.
  const uint64_t horizon = add_lengths(bound, horizon_.value_or(shortest_) - shortest_);
  horizon_ = horizon;
  BidirectionalSearch search(&forward_, &backward_);
  while (search.unknown_length() < add_lengths(horizon, 1)) search.expand_next();
  if (forward_.exhausted()) {
    between_ = false;
    return;
  }
  corridor_is_cut_ = false;
  for (corridor_.start({from_, {}}); !corridor_.exhausted();) {
    const BreadthFirst::Visit& visit = corridor_.next();
    const uint32_t match = backward_.nearest_match(forward_.automaton(), visit.state());
    const uint64_t rest = match == BreadthFirst::kNone ? backward_.unknown_distance() : backward_[match].depth;
    if (rest != kUnbounded && visit.depth + rest <= horizon) {
      // Near the end, a walk within the horizon can only go on to a node that the backward search has visited.
      const uint64_t by_other_node = add_lengths(uint64_t{visit.depth} + 1, backward_.unknown_distance());
      if (backward_.exhausted()) corridor_.expand_next_towards(backward_, kUnbounded);  // loses no walk of any length
      else if (by_other_node <= horizon) corridor_.expand_next();
      else corridor_is_cut_ |= corridor_.expand_next_towards(backward_, horizon - visit.depth);
      continue;
    }
    corridor_is_cut_ |= rest != kUnbounded;
    corridor_.skip_next();
  }
}

uint64_t Distances::remaining(const ProductState& state, const BreadthFirst::Blocked& blocked, uint64_t max_length) {
  rest_forward_.start({from_, {}}, &blocked);
  rest_backward_.start(state, &blocked);
  const std::optional<Meeting> meeting = meet(&rest_forward_, &rest_backward_, max_length);
  return meeting ? meeting->length : kUnbounded;
}

}  // namespace graft::cypher
