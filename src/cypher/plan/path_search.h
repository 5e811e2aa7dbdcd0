#pragma once

// The operator for all patterns of variable length, with or without a selector.

#include <vector>

#include "cypher/paths/path_selection.h"
#include "cypher/paths/path_summary.h"
#include "cypher/paths/search_pattern.h"
#include "cypher/plan/plan.h"
#include "cypher/plan/planner_options.h"

namespace graft::cypher {

// Returns each input row once for each wanted path from `from`. It sets those results of the pattern that are
// `available`, and `to` unless that is bound.
struct PlanPathSearch : PlanNode {
  PlanPathSearch() : PlanNode(PlanOp::kPathSearch) {}
  // The syntax that the statement used, which determines the operator's name in EXPLAIN.
  enum Spelling : uint8_t { kVariableLength, kQuantified, kFunction, kSelector };
  Spelling spelling = kVariableLength;
  Slot from = kNoSlot, to = kNoSlot;
  bool to_is_bound = false;
  SearchPattern pattern, backward;  // backward: mirrored(pattern)
  std::vector<Slot> unique_with;    // relationships, or lists of them, that a path must not include
  PathSelection selection;
  Expr* count = nullptr;    // if set, gives selection.count
  bool in_batches = false;  // executor/path_levels.h may list the paths of many rows together

  const PathSummary* summary = nullptr;  // if set, the search may return this instead of the paths
  bool may_end_early = false;            // the operators above may need only the first rows
  bool shares_cycles = false;            // both ends are one variable, and paths/cycle_index.h may answer for it
  PathBudgets budgets;

  bool has_folds() const { return summary != nullptr || !pattern.folds.empty() || !backward.folds.empty(); }
};

}  // namespace graft::cypher
