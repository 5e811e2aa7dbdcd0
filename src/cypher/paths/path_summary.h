#pragma once

// What a statement needs to know about the paths of a search, if that is less than their list.
//
// Paths belong to one class if they agree in everything that the operators above read: the end, the results of folds,
// and the positions. A summary has one row for each class, or a few rows whose weights add up to its paths. In such a
// row `summarised` is true and the lists of the pattern are null. The planner has changed the expressions above so
// that they then read the slots named here (planner/rewrite/path_summaries.h).

#include <vector>

#include "cypher/paths/fold.h"

namespace graft::cypher {

// An aggregate of a fold over the paths of a class.
struct PathMeasure {
  enum Kind : uint8_t { kLeast, kGreatest, kTotal };
  Kind kind = kLeast;
  size_t fold = 0;
  Slot slot = kNoSlot;
  Expr* factor = nullptr;  // kTotal: if set, multiplies each path's value; reads only the end and the input row
};

// A node or relationship on the way whose distinct values are needed.
struct PathPosition {
  enum Kind : uint8_t { kRelationship /* of a single segment */, kJunction /* behind the segment */, kElements };
  Kind kind = kJunction;
  size_t segment = 0;
  Slot slot = kNoSlot;
  PathElements elements = {};  // kElements: each of these in turn, as for UNWIND
};

struct PathSummary {
  bool backward = false;  // the steps are those of the mirrored pattern, and the search starts at its bound end
  std::vector<PathFold> folds;
  std::vector<PathMeasure> measures;
  std::vector<PathPosition> positions;  // in the order of the search; only without measures and weights
  bool observes_end = true;
  bool wants_witness = false;  // each row is an ordinary path of its class, the best one by the only measure
  bool wants_counts = false;   // the weights of a class must add up to the number of its paths
  bool selects = false;        // the summary stands for a selector of one shortest path
  Slot summarised = kNoSlot;
  Slot weight = kNoSlot;  // if set, every row has a weight there, which is 1 for a listed path

  bool tries_best_first = false;
  bool tries_state_graph = false;

  // Whether a listed path must not be returned in addition to the summary.
  bool excludes_listed_paths() const { return selects || weight != kNoSlot; }
};

}  // namespace graft::cypher
