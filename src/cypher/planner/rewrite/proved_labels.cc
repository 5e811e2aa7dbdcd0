#include "cypher/planner/rewrite/proved_labels.h"

#include <algorithm>

#include "cypher/plan/expression_traits.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/plan/path_search.h"

namespace graft::cypher {
namespace {

// The relationship that every row of an operator has.
struct FoundRelationship {
  Slot from = kNoSlot, to = kNoSlot;
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<Token> types;
};

FoundRelationship relationship_of_expansion(const PlanNode& node) {
  const auto& expand = node.as<PlanExpand>();
  return {expand.from, expand.to, expand.direction, expand.types};
}

FoundRelationship relationship_below(const PlanNode* node) {
  const auto direction = [](bool directed) { return directed ? graph::Direction::kOutgoing : graph::Direction::kBoth; };
  while (node->op == PlanOp::kFilter) node = node->left;
  if (node->op == PlanOp::kApply) node = node->right;
  if (node->op == PlanOp::kExpandAll || node->op == PlanOp::kExpandInto) return relationship_of_expansion(*node);
  if (node->op == PlanOp::kRelationshipScan) {
    const auto& scan = node->as<PlanRelationshipScan>();
    return {scan.from, scan.to, direction(scan.directed), scan.types};
  }
  if (node->op != PlanOp::kRelationshipIndexSeek) return {};
  const auto& seek = node->as<PlanIndexSeek>();
  return {seek.from, seek.to, direction(seek.directed), {seek.label_or_type}};
}

void drop_label_tests(std::vector<Expr*>* predicates, const FoundRelationship& r,
                      const CardinalityEstimator& estimates) {
  std::erase_if(*predicates, [&](const Expr* e) {
    if (!is_label_test(e)) return false;
    const Slot node = e->children[0]->slot;
    return (node == r.from && estimates.proves_label(e->labels->name, r.types, r.direction)) ||
           (node == r.to && estimates.proves_label(e->labels->name, r.types, graph::reversed(r.direction)));
  });
}

void drop_step_labels(MultiwayStep* step, const CardinalityEstimator& estimates) {
  std::erase_if(step->labels, [&](const Token& label) {
    return std::ranges::any_of(step->edges, [&](const MultiwayEdge& e) {
      return estimates.proves_label(label.name, e.types, graph::reversed(e.direction));
    });
  });
}

void drop_branch_labels(std::vector<CountedBranch>* branches, const CardinalityEstimator& estimates) {
  for (CountedBranch& branch : *branches) {
    drop_step_labels(&branch.step, estimates);
    drop_branch_labels(&branch.children, estimates);
  }
}

void drop_end_labels(PlanPathSearch* search, const CardinalityEstimator& estimates) {
  const PathSegment& last = search->pattern.segments.back();
  PathJunction& end = search->pattern.junctions.back();
  if (last.nested || last.rounds.min == 0 || end.conditions.empty()) return;
  drop_label_tests(&end.conditions, {kNoSlot, end.node, last.steps.back().direction, last.steps.back().types},
                   estimates);
  search->backward.junctions[0].conditions = end.conditions;
}

}  // namespace

void drop_proved_labels(PlanNode* node, const CardinalityEstimator& estimates) {
  if (!estimates.fixed_graph()) return;
  if (node->op == PlanOp::kFilter) {
    drop_label_tests(&node->as<PlanFilter>().predicates, relationship_below(node), estimates);
  } else if (node->op == PlanOp::kOptionalExpandAll || node->op == PlanOp::kOptionalExpandInto) {
    drop_label_tests(&node->as<PlanExpand>().predicates, relationship_of_expansion(*node), estimates);
  } else if (node->op == PlanOp::kPathSearch) {
    drop_end_labels(&node->as<PlanPathSearch>(), estimates);
  } else if (node->op == PlanOp::kMultiwayJoin) {
    auto* join = &node->as<PlanMultiwayJoin>();
    for (MultiwayStep& step : join->steps) drop_step_labels(&step, estimates);
    for (std::vector<CountedBranch>& branches : join->branches) drop_branch_labels(&branches, estimates);
  }
}

}  // namespace graft::cypher
