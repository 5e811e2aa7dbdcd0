#pragma once

// The steps by which a MATCH finds its pattern.

#include <optional>
#include <string>
#include <vector>

#include "cypher/plan/plan.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

// Any statement may run in a transaction that writes. A scan then conflicts with every insertion into its label, type
// or index range, however few entities there are today. A plan may handle this many more rows to avoid such a read.
inline constexpr double kScanConflictCost = 1'000;
inline constexpr double kSharedValueConflictCost = 16;  // for an indexed value that many entities may come to have
inline constexpr double kLiteralConflictCost = 0.01;    // all runs share a literal key, which therefore loses a tie

// An access path: how to find a node or relationship without coming from another one.
struct LeafChoice {
  PlanOp op = PlanOp::kAllNodesScan;
  Slot node = kNoSlot;
  int edge = -1;  // relationship leaves
  double rows = 0;
  double cost = 0;
  double conflict_cost = kScanConflictCost;  // counts once for a statement, and only when plans are compared
  const graph::IndexDefinition* index = nullptr;
  std::vector<SeekKey> keys;
  std::vector<std::string> labels;
  Expr* ids = nullptr;
  bool many = false, element_id = false, entities = false;
  std::vector<int> solved;       // predicates that need no filter then
  std::vector<int> narrowed_by;  // predicates that `rows` accounts for, but that still need their filter
  bool may_fail = false;         // a computed key defers its errors, so the seek needs a fallback
  Unindexed unindexed = Unindexed::kNone;
  uint32_t hints = 0;  // those of the MATCH that it follows, by bit
  // Set if the seek is in the indexes of labels that the pattern does not name. `labels` then has those of the scan
  // that takes its place when the cover does not hold.
  std::optional<LabelCover> cover;
  std::vector<LeafChoice> either;  // kUnion: all that one of these finds, each once
};

// One step of a MATCH: a leaf, an expansion or a join.
struct MatchStep {
  enum Kind : uint8_t { kLeaf, kExpand, kJoin } kind = kLeaf;
  LeafChoice leaf;
  int edge = -1;
  bool reversed = false;  // expand from edge.to
  // kJoin: joins the rows so far with those that `right` finds by itself, by hash or as a product
  std::vector<MatchStep> right;
  std::vector<Slot> on;            // nodes; none: joined by equalities, if there are any
  bool build_right = false;        // fewer rows than the left side
  double rows = 0, cost = 0;       // after it
  size_t instead_from = 0;         // the steps from there up to this one could be replaced by `instead`,
  std::vector<MatchStep> instead;  // which has no join. Empty: a hint asks for the join
};

// The bindings, solved predicates and cost of the steps chosen so far.
struct MatchState {
  SlotSet bound;
  std::vector<bool> edge_done, predicate_done;
  bool alone = false;      // the rows so far may not be used
  bool for_order = false;  // indexes are of use even if they do not narrow the search, or lack some matches
  bool has_input = false;  // there are rows already
  double runs = 1;         // how often the plan runs, with other arguments each time
  // Writes may come between the runs. The table of a scan by key follows them, whereas a join would be built again.
  bool scans_by_key = false;
  double rows = 1, cost = 0;
  double conflict_cost = 0;  // the greatest among the leaves of the part that was added last
  uint32_t hints = 0;        // followed
  std::vector<MatchStep> steps;
};

// Requirements for the plan of a MATCH.
struct MatchGoal {
  const std::vector<Hint>* hints = nullptr;  // null: none
  bool few_rows = false;                     // a LIMIT follows: nothing is to be read ahead
};

}  // namespace graft::cypher
