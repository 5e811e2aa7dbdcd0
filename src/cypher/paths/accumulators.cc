#include "cypher/paths/accumulators.h"

#include <utility>
#include "cypher/expression/data_error.h"

namespace graft::cypher {

using graph::Value;

Accumulators::Accumulators(const PathAutomaton& automaton) : automaton_(automaton) {
  for (const PathReduction& reduction : automaton.pattern().reductions) {
    if (!automaton.pattern().prunes_by(reduction)) continue;
    const Expr& call = *reduction.condition[0];
    const auto part = [&](size_t child) {
      return compile(automaton.search().subqueries, automaton.context(), *call.children[child],
                     {call.slot, call.slot2});
    };
    reductions_.push_back({&reduction, part(0), part(2), part(3), {}});
  }
}

bool Accumulators::advance(size_t level, const Route& route, bool hop, bool round) {
  for (Reduction& reduction : reductions_) {
    reduction.values.resize(level + 1);
    std::optional<Value>& value = reduction.values[level];
    try {
      value = level == 0 ? reduction.initial->eval(automaton_.search().frame) : reduction.values[level - 1];
      std::optional<Value> element = new_element(*reduction.pattern, route, hop, round);
      if (value && element && !add(reduction, std::move(*element), &*value)) return false;
    } catch (const QueryError& error) {
      // The error counts only if the route leads to a match, and the predicate then raises it on the complete path.
      if (!is_data_error(error.code)) throw;
      value.reset();
    }
  }
  return true;
}

std::optional<Value> Accumulators::new_element(const PathReduction& reduction, const Route& route, bool hop,
                                               bool round) const {
  const size_t index = route.segment_ends.size();
  const bool grows = reduction.over == PathReduction::kRounds ? round : hop;
  if (!grows || index < reduction.first_segment || index > reduction.last_segment) return std::nullopt;
  if (reduction.over == PathReduction::kRelationships) return Value::relationship(route.relationships.back());
  if (reduction.over == PathReduction::kNodes) return Value::node(route.nodes.back());
  const PathSegment& segment = automaton_.pattern().segments[index];
  Value* locals = automaton_.search().frame.locals;
  bind_round(segment, route, last_round(segment, route), locals);
  return locals[reduction.of_round];
}

bool Accumulators::add(const Reduction& reduction, Value element, Value* accumulator) const {
  const Frame& frame = automaton_.search().frame;
  const Expr& call = *reduction.pattern->condition[0];
  frame.locals[call.slot] = *accumulator;
  frame.locals[call.slot2] = std::move(element);
  frame.locals[call.slot] = *accumulator = reduction.step->eval(frame);
  return truth(reduction.predicate->eval(frame)) == 1;
}

}  // namespace graft::cypher
