#include "cypher/plan/operator_traits.h"

namespace graft::cypher {
namespace {

bool is_ordered_leaf(const PlanNode& n) {
  if (n.op == PlanOp::kAllNodesScan || n.op == PlanOp::kNodeByLabelScan) return n.as<PlanNodeScan>().ordered;
  return (n.op == PlanOp::kNodeIndexSeek || n.op == PlanOp::kNodeIndexScan || n.op == PlanOp::kRelationshipIndexSeek) &&
         n.as<PlanIndexSeek>().ordered;
}

}  // namespace

OperatorTraits traits_of(PlanOp op) {
  using enum OperatorTraits::Flag;
  constexpr int kStreams = kNarrows | kPerRow | kKeepsOrder | kMapsRows | kParallel;
  constexpr int kUpdates = kNarrows | kPerRow | kNoRepeat | kSideEffects;
  constexpr int kJoins = kNarrows | kMapsRows | kIndependent | kParallel;
  switch (op) {
    case PlanOp::kArgument: return {"Argument", kNarrows};
    case PlanOp::kAllNodesScan: return {"AllNodesScan", kNarrows};
    case PlanOp::kNodeByLabelScan: return {"NodeByLabelScan", kNarrows};
    case PlanOp::kUnionNodeByLabelsScan: return {"UnionNodeByLabelsScan", kNarrows};
    case PlanOp::kNodeByIdSeek: return {"", kNarrows | kDrains};
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipScan: return {"", kNarrows};
    case PlanOp::kRelationshipByIdSeek: return {"", kNarrows | kDrains};
    case PlanOp::kRelationshipIndexSeek: return {"", kNarrows};
    case PlanOp::kNodeCountFromCountStore: return {"NodeCountFromCountStore", kDrains};
    case PlanOp::kRelationshipCountFromCountStore: return {"RelationshipCountFromCountStore", kDrains};
    case PlanOp::kSchemaCommand: return {"", kSideEffects};
    case PlanOp::kShow: return {"Show", kExternal};
    case PlanOp::kExpandAll: return {"Expand(All)", kStreams};
    case PlanOp::kExpandInto: return {"Expand(Into)", kStreams};
    case PlanOp::kOptionalExpandAll: return {"OptionalExpand(All)", kStreams};
    case PlanOp::kOptionalExpandInto: return {"OptionalExpand(Into)", kStreams};
    case PlanOp::kPathSearch: return {"", kStreams};
    case PlanOp::kFilter: return {"Filter", kStreams | kNoRepeat | kRowsOnly};
    case PlanOp::kProjection: return {"Projection", kStreams | kNoRepeat | kRowsOnly};
    case PlanOp::kEagerAggregation: return {"EagerAggregation", kNarrows | kDrains | kRowsOnly};
    case PlanOp::kDistinct: return {"Distinct", kNarrows | kNoRepeat | kRowsOnly};
    case PlanOp::kSort: return {"Sort", kNarrows | kMapsRows | kNoRepeat | kDrains | kRowsOnly};
    case PlanOp::kTop: return {"Top", kNarrows | kNoRepeat | kDrains | kRowsOnly};
    case PlanOp::kPartialSort: return {"PartialSort", kNarrows | kMapsRows | kNoRepeat | kRowsOnly};
    case PlanOp::kSkip: return {"Skip", kNarrows | kKeepsOrder | kNoRepeat | kRowsOnly};
    case PlanOp::kLimit: return {"Limit", kNarrows | kKeepsOrder | kNoRepeat | kRowsOnly};
    case PlanOp::kLimitWithTies:  // drops only rows that the Top above would drop
      return {"LimitWithTies", kNarrows | kMapsRows | kNoRepeat | kRowsOnly};
    case PlanOp::kTopBound: return {"TopBound", kStreams | kNoRepeat | kRowsOnly};
    case PlanOp::kUnwind: return {"Unwind", kStreams};
    case PlanOp::kOptional: return {"Optional", kNarrows | kMapsRows | kNoRepeat};
    case PlanOp::kEager: return {"Eager", kNarrows | kKeepsOrder | kNoRepeat | kDrains};
    case PlanOp::kRowByRow: return {"RowByRow", kNarrows | kKeepsOrder | kNoRepeat};
    case PlanOp::kLoadCsv: return {"LoadCSV", kExternal};
    case PlanOp::kProcedureCall: return {"ProcedureCall", kExternal};
    case PlanOp::kUse: return {"Use", kExternal};
    case PlanOp::kProduceResults: return {"ProduceResults", kNarrows | kNoRepeat | kRowsOnly};
    case PlanOp::kEmptyResult: return {"EmptyResult", kNoRepeat};
    case PlanOp::kProjectEndpoints: return {"ProjectEndpoints", kPerRow | kMapsRows | kParallel};
    case PlanOp::kCreate: return {"Create", kUpdates};
    case PlanOp::kSetProperties:
    case PlanOp::kRemove: return {"", kUpdates};
    case PlanOp::kDelete: return {"", kUpdates | kMapsRows};  // a second deletion changes nothing
    case PlanOp::kMultiwayJoin: return {"Walk", kNarrows | kKeepsOrder | kMapsRows | kParallel};
    case PlanOp::kApply: return {"Apply", kStreams};
    case PlanOp::kSemiApply:
    case PlanOp::kAntiSemiApply: return {"", kStreams | kNoRepeat};
    case PlanOp::kForeach: return {"", kPerRow | kNoRepeat | kSideEffects};
    case PlanOp::kMerge: return {"Merge", kNarrows | kPerRow | kSideEffects};
    case PlanOp::kTransactionApply: return {"", kSideEffects};
    case PlanOp::kCartesianProduct: return {"CartesianProduct", kJoins | kKeepsOrder};
    case PlanOp::kNodeHashJoin: return {"NodeHashJoin", kJoins};
    case PlanOp::kValueHashJoin: return {"ValueHashJoin", kJoins};
    case PlanOp::kMemoize: return {"", kNarrows | kMapsRows | kIndependent};
    case PlanOp::kUnion: return {"Union", kNarrows | kIndependent};
    case PlanOp::kFallback: return {"Fallback", kNarrows | kMapsRows | kIndependent};
  }
  return {};
}

bool has_given_order(const PlanNode* n) {
  for (; n != nullptr; n = n->left) {
    if (is_ordered_leaf(*n) || n->op == PlanOp::kSort || n->op == PlanOp::kTop || n->op == PlanOp::kUnwind ||
        n->op == PlanOp::kUnion || has_trait(*n, OperatorTraits::kExternal) || has_given_order(n->right))
      return true;
  }
  return false;
}

}  // namespace graft::cypher
