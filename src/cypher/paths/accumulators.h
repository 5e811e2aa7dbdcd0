#pragma once

// The accumulators of a pattern's reductions, for each level of the depth-first search's stack.

#include <optional>
#include <vector>

#include "cypher/paths/automaton.h"

namespace graft::cypher {

class Accumulators {
 public:
  explicit Accumulators(const PathAutomaton& automaton);
  bool empty() const { return reductions_.empty(); }
  // Computes a level's accumulators from those of the level below. `hop` and `round` say whether the route's last move
  // took a relationship and finished a round. Returns false if no path that begins with the route can match.
  bool advance(size_t level, const Route& route, bool hop, bool round);

 private:
  struct Reduction {
    const PathReduction* pattern;
    EvaluatorPtr initial, step, predicate;
    std::vector<std::optional<graph::Value>> values;  // by level; none: an expression has failed on the way
  };
  std::optional<graph::Value> new_element(const PathReduction& reduction, const Route& route, bool hop,
                                          bool round) const;
  bool add(const Reduction& reduction, graph::Value element, graph::Value* accumulator) const;

  const PathAutomaton& automaton_;
  std::vector<Reduction> reductions_;
};

}  // namespace graft::cypher
