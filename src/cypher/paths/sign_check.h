#pragma once

// A sum that has passed its limit stays beyond it only if no later term is negative. Before such a test may prune, this
// check reads the terms of every relationship that the search can reach.

#include <absl/container/flat_hash_set.h>

#include <vector>

#include "cypher/paths/fold_steps.h"

namespace graft::cypher {

// What the inputs of one fold have been so far.
class InputRange {
 public:
  explicit InputRange(const PathFold& fold) : fold_(&fold) {}
  void note_initial(const graph::Value& value);
  void note(FoldInput::Role role, const graph::Value& value);

  // The step preserves the orders that FoldShape::keeps names, and no sum along a trail overflows.
  bool keeps_order() const { return is_regular_ && integer_total_ < kExactIntegers && follows_written_order(); }
  // FoldShape::rises and FoldShape::falls hold as well.
  bool keeps_direction() const { return keeps_order() && !changes_direction_; }
  // The search computes the same value as the written order does.
  bool follows_written_order() const {
    return !fold_->mirrored || (has_only_integers_ && integer_total_ < kExactIntegers);
  }
  bool has_integer_divisor() const { return has_integer_divisor_; }

  // Up to here, integers and floats give the same sums.
  static constexpr double kExactIntegers = 0x1p53;

 private:
  const PathFold* fold_;
  bool is_regular_ = true;
  bool changes_direction_ = false;
  bool has_only_integers_ = true;
  bool has_integer_divisor_ = false;
  double integer_total_ = 0;  // of the absolute values of the terms
};

class SignCheck {
 public:
  // Checks the folds of the automaton's pattern that have signed tests.
  explicit SignCheck(PathAutomaton* automaton);
  // Call for each row. What an earlier row has proved is kept where that is possible.
  void start(graph::NodeId origin);
  // Returns true once the check has ended, and sets SearchContext::signs_hold then. Pauses at that much work.
  bool run(uint64_t until);

 private:
  struct Fold {
    const PathFold* fold;
    FoldSteps steps;
    InputReader reader;
    InputRange range;
  };
  void check_some_nodes(uint64_t until);
  void note(Fold* fold, PathElements::Source source, std::span<const uint64_t> ids);
  bool holds() const;

  PathAutomaton& automaton_;
  MemoryAccount memory_;
  std::vector<Fold> folds_;
  bool reads_row_ = false;
  graph::NodeId origin_ = graph::kNoId;
  absl::flat_hash_set<graph::NodeId> seen_;
  std::vector<graph::NodeId> frontier_, next_;
  uint64_t depth_ = 0;
  bool has_begun_ = false;
  bool has_failed_ = false;
  uint64_t closed_in_generation_ = 0;  // if not 0, all relationships of the nodes in seen_ have passed in that graph
  std::vector<uint64_t> from_, to_, relationships_;
};

}  // namespace graft::cypher
