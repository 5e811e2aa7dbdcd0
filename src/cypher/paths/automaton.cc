#include "cypher/paths/automaton.h"

#include <algorithm>
#include <cmath>

#include "base/work_meter.h"

namespace graft::cypher {

using graph::Direction;
using graph::Value;

namespace {

Quantifier rounds_within_limits(const PathSegment& segment, const QueryContext& context) {
  Quantifier rounds = segment.rounds;
  for (const RoundLimit& limit : segment.limits) {
    const Value& value = context.parameter(limit.parameter);
    const double bound = value.type() == graph::ValueType::kInteger ? static_cast<double>(value.as_integer())
                         : value.type() == graph::ValueType::kFloat ? value.as_float()
                                                                    : -1;  // the comparison is null
    const double most = (limit.strict ? std::ceil(bound) - 1 : std::floor(bound)) - static_cast<double>(limit.others);
    if (std::isnan(most) || most < 0) return {1, 0};
    if (most < UINT32_MAX) rounds.max = std::min(rounds.max.value_or(kUnbounded), static_cast<uint64_t>(most));
  }
  return rounds;
}

}  // namespace

PathAutomaton::PathAutomaton(SearchContext* search, const SearchPattern& pattern)
    : search_(*search),
      pattern_(pattern),
      outgoing_(context(), Direction::kOutgoing),
      incoming_(context(), Direction::kIncoming),
      both_(context(), Direction::kBoth) {
  std::vector<Slot> locals;
  const auto predicate = [&](const std::vector<Expr*>& conditions) {
    if (conditions.empty()) return Predicate();
    if (locals.empty()) locals = pattern.variables();
    WorkMeter::steps(locals.size());
    return Predicate(search_.subqueries, context(), conditions, locals);
  };
  bool waits = !pattern.path_conditions.empty();
  for (uint32_t i = 0; i < pattern.segments.size(); ++i) {
    const PathSegment& segment = pattern.segments[i];
    const auto first = static_cast<uint32_t>(steps_.size()), count = static_cast<uint32_t>(segment.steps.size());
    const Quantifier rounds = rounds_within_limits(segment, context());
    for (const PathStep& step : segment.steps) {
      steps_.push_back({&step, &segment, i, first, count, rounds.min, rounds.max.value_or(kUnbounded),
                        std::min(rounds.min, kMaxCountedRounds), TypeList(step.types), false,
                        predicate(step.conditions)});
    }
    segments_.push_back({predicate(segment.inner_conditions), predicate(segment.round_conditions),
                         predicate(segment.late_conditions), predicate(pattern.junctions[i + 1].conditions)});
    waits |= !segment.late_conditions.empty();
  }
  path_condition_ = predicate(pattern.path_conditions);
  if (waits) read_at_end_.assign(search_.slots, true);
  resolve();
}

void PathAutomaton::resolve() {
  for (Step& step : steps_) step.has_types = step.types.resolve(context());
}

uint32_t PathAutomaton::mirrored_step(const Place& p) const {
  const Step& s = steps_[p.step];
  const uint32_t first = step_count() - s.first - s.count;
  return p.step == s.first ? first : first + s.count - (p.step - s.first);
}

uint64_t PathAutomaton::degree(const ProductState& state) const {
  const Step& step = steps_[state.place.step];
  context().tick();
  if (!step.has_types || !may_go_on(state.place)) return 0;
  return context().view().degree(state.node, step.pattern->direction, step.types.ids());
}

uint64_t PathAutomaton::expand(const ProductState& state, std::vector<uint64_t>* nodes,
                               std::vector<uint64_t>* relationships, uint64_t max_degree) {
  constexpr uint32_t kHubDegree = 256, kAtOnce = 4096;
  const Step& step = steps_[state.place.step];
  ++search_.work;
  context().tick();
  if (!step.has_types || !may_go_on(state.place) || !may_pass_through(state)) return 0;
  const Direction direction = step.pattern->direction;
  Neighbours& neighbours = direction == Direction::kOutgoing   ? outgoing_
                           : direction == Direction::kIncoming ? incoming_
                                                               : both_;
  neighbours.open(state.node, step.types);
  // The degree is looked up only after a full first piece, so that ordinary nodes do not pay for the lookup.
  const uint32_t first = neighbours.next(kHubDegree, nodes, relationships);
  if (const uint64_t all = first == kHubDegree && max_degree != kUnbounded ? degree(state) : 0; all > max_degree) {
    nodes->resize(nodes->size() - first);
    if (relationships != nullptr) relationships->resize(relationships->size() - first);
    return all;
  }
  search_.work += first;
  if (first < kHubDegree) return 0;
  for (uint32_t found = kAtOnce; found == kAtOnce;) {
    found = neighbours.next(kAtOnce, nodes, relationships);
    search_.work += found;
    if (found == kAtOnce) context().check();
  }
  return 0;
}

void PathAutomaton::expand_allowed(const ProductState& state, std::vector<uint64_t>* nodes,
                                   std::vector<uint64_t>* relationships) {
  const Step& step = steps_[state.place.step];
  size_t kept = nodes->size();
  expand(state, nodes, relationships);
  if (takes_all(step)) return;
  for (size_t i = kept; i < nodes->size(); ++i) {
    context().tick();
    if (!test_step(step, state.node, (*relationships)[i], (*nodes)[i])) continue;
    (*nodes)[kept] = (*nodes)[i];
    (*relationships)[kept++] = (*relationships)[i];
  }
  nodes->resize(kept);
  relationships->resize(kept);
}

void PathAutomaton::expand_into(const ProductState& state, std::span<const graph::NodeId> targets,
                                std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships) {
  const Step& step = steps_[state.place.step];
  std::vector<graph::RelationshipId> found;
  for (const graph::NodeId target : targets) {
    // With both directions, a self-loop would be found twice.
    const Direction direction = target == state.node ? Direction::kOutgoing : step.pattern->direction;
    context().view().relationships_between(state.node, target, direction, step.types.ids(), &found);
    nodes->insert(nodes->end(), found.size(), target);
    relationships->insert(relationships->end(), found.begin(), found.end());
    search_.work += 1 + found.size();
    WorkMeter::steps(1 + found.size());
  }
}

bool PathAutomaton::test_step(const Step& step, graph::NodeId from, graph::RelationshipId relationship,
                              graph::NodeId to) const {
  if (std::binary_search(search_.excluded.begin(), search_.excluded.end(), relationship)) return false;
  if (step.condition.empty()) return true;
  Value* locals = search_.frame.locals;
  for (Slot slot : step.pattern->from) locals[slot] = Value::node(from);
  for (Slot slot : step.pattern->relationship) locals[slot] = Value::relationship(relationship);
  for (Slot slot : step.pattern->to) locals[slot] = Value::node(to);
  return step.condition.holds(search_.frame);
}

bool PathAutomaton::may_pass_through(const ProductState& state) const {
  const Step& step = steps_[state.place.step];
  const Predicate& condition = segments_[step.segment_index].inner;
  if (condition.empty() || !has_moved_in_segment(state.place)) return true;
  for (Slot slot : step.segment->inner_node) search_.frame.locals[slot] = Value::node(state.node);
  return condition.holds(search_.frame);
}

bool PathAutomaton::may_end_segment(const ProductState& state) const {
  const uint32_t segment = steps_[state.place.step].segment_index;
  const Predicate& condition = segments_[segment].junction;
  if (condition.empty()) return true;
  search_.frame.locals[pattern_.junctions[segment + 1].node] = Value::node(state.node);
  return condition.holds(search_.frame);
}

bool PathAutomaton::round_holds(uint32_t segment, const Route& route) const {
  const Predicate& condition = segments_[segment].round;
  if (condition.empty()) return true;
  const PathSegment& pattern = pattern_.segments[segment];
  bind_round(pattern, route, last_round(pattern, route), search_.frame.locals);
  return condition.holds(search_.frame);
}

bool PathAutomaton::path_holds(const Route& route) const {
  if (read_at_end_.empty()) return true;
  search_.work += route.relationships.size();
  bind_results(pattern_, route, read_at_end_, search_.frame.locals);
  for (size_t i = 0; i < segments_.size(); ++i) {
    const Predicate& late = segments_[i].late;
    if (late.empty()) continue;
    if (!all_rounds(pattern_, i, route, search_.frame.locals, [&] { return late.holds(search_.frame); })) return false;
  }
  return path_condition_.holds(search_.frame);
}

}  // namespace graft::cypher
