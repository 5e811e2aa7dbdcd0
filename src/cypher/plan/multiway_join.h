#pragma once

// A worst-case-optimal (multiway) join: one operator matches a piece of a pattern node by node instead of joining it
// relationship by relationship (Ngo, Ré, Rudra, "Skew strikes back: new developments in the theory of join algorithms",
// 2013). EXPLAIN shows it as Walk.
//
// Steps. Each step binds one node: a neighbour by the step's first edge that its other edges reach too, unless a
// predicate refuses it. A cycle therefore costs an intersection of neighbour lists, never a row per open path. A row is
// one choice of nodes for all steps.
//
// Counted branches. Parts of the pattern that no operator above reads are only counted. A branch is a tree whose root
// is connected to bound nodes. Its match count depends only on the node above and is cached; matches excluded at the
// root by relationship uniqueness, <> and NOT (a)--(b) are subtracted. Where a predicate ties the root to bound
// variables, its candidates are filtered in columns, and only the counts below them are cached. A row's weight is the
// product of its branches' counts.

#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

struct MultiwayEdge {
  int id = 0;                                            // dense within this join
  Slot from = kNoSlot;                                   // bound before; inside a branch: the node above
  Slot relationship = kNoSlot;                           // kNoSlot: never read
  graph::Direction direction = graph::Direction::kBoth;  // as seen from `from`
  std::vector<Token> types;
  bool tracked = false;            // which relationship it was is wanted: read above, or by uniqueness
  bool negated = false;            // of `tests`: there must be none
  std::vector<int> unique_with;    // edges that must be other relationships than this one
  std::vector<Slot> unique_slots;  // and relationships (or lists of them) of the input row
};

struct MultiwayStep {
  Slot node = kNoSlot;
  std::vector<MultiwayEdge> edges;  // at least one
  std::vector<Token> labels;
  std::vector<Expr*> predicates;
  std::vector<Slot> differs;        // bound nodes that it must not be
  std::vector<MultiwayEdge> tests;  // (NOT) EXISTS { (from)--(node) }
};

struct CountedBranch {
  MultiwayStep step;
  std::vector<CountedBranch> children;
  // Of a root with one edge: predicates that read its relationship or other variables. Those of the step read only its
  // node
  std::vector<Expr*> correlated;
  bool unique_above = false;  // its relationship must differ from the one that led to the node above
  bool no_loop = false;       // the node must differ from the one above
};

struct PlanMultiwayJoin : PlanNode {
  PlanMultiwayJoin() : PlanNode(PlanOp::kMultiwayJoin) {}
  std::vector<MultiwayStep> steps;
  std::vector<std::vector<CountedBranch>> branches;  // [i]: those that need the input and the first i steps
  Slot weight = kNoSlot;                             // kNoSlot: a row is repeated as often as it weighs
  int edge_count = 0;
};

// The edge, if the plan only counts the relationships of one node of the row.
inline const MultiwayEdge* plain_degree(const Expr& e) {
  if (e.kind != ExprKind::kCountSubquery || e.plan->op != PlanOp::kMultiwayJoin ||
      e.plan->left->op != PlanOp::kArgument)
    return nullptr;
  const auto& join = e.plan->as<PlanMultiwayJoin>();
  if (!join.steps.empty() || join.branches[0].size() != 1 || !join.branches[0][0].children.empty()) return nullptr;
  const MultiwayStep& step = join.branches[0][0].step;
  const bool plain = step.edges.size() == 1 && step.labels.empty() && step.predicates.empty() && step.differs.empty() &&
                     step.tests.empty() && join.branches[0][0].correlated.empty();
  return plain && step.edges[0].unique_with.empty() && step.edges[0].unique_slots.empty() ? &step.edges[0] : nullptr;
}

}  // namespace graft::cypher
