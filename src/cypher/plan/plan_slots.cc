#include "cypher/plan/plan_slots.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/search_subplans.h"

namespace graft::cypher {
namespace {

void each_label_expression(const LabelExpr* labels, const std::function<void(Expr*)>& visit) {
  if (!labels) return;
  if (labels->dynamic) visit(labels->dynamic);
  for (const LabelExpr* child : labels->children) each_label_expression(child, visit);
}

void each_set_item(const std::vector<SetItem>& items, const std::function<void(Expr*)>& visit) {
  for (const SetItem& item : items) {
    for (Expr* e : {item.target, item.key_expression, item.value}) {
      if (e) visit(e);
    }
    for (Expr* label : item.dynamic_labels) visit(label);
  }
}

void each_created(const std::vector<CreateNodeItem>& nodes, const std::vector<CreateRelationshipItem>& relationships,
                  const std::function<void(Expr*)>& visit) {
  for (const CreateNodeItem& item : nodes) {
    if (item.properties) visit(item.properties);
    for (Expr* label : item.dynamic_labels) visit(label);
  }
  for (const CreateRelationshipItem& item : relationships) {
    if (item.properties) visit(item.properties);
    if (item.dynamic_type) visit(item.dynamic_type);
  }
}

void each_step_expression(const MultiwayStep& step, const std::function<void(Expr*)>& visit) {
  for (Expr* e : step.predicates) visit(e);
}

void each_branch_expression(const CountedBranch& branch, const std::function<void(Expr*)>& visit) {
  each_step_expression(branch.step, visit);
  for (Expr* e : branch.correlated) visit(e);
  for (const CountedBranch& child : branch.children) each_branch_expression(child, visit);
}

template <class T>
const T& as(const PlanNode& node) {
  return static_cast<const T&>(node);
}

}  // namespace

void each_expression(const PlanNode& node, const std::function<void(Expr*)>& visit) {
  const auto one = [&](Expr* e) {
    if (e) visit(e);
  };
  const auto all = [&](const std::vector<Expr*>& list) {
    for (Expr* e : list) one(e);
  };
  const auto items = [&](const std::vector<SlotExpr>& list) {
    for (const SlotExpr& item : list) one(item.expression);
  };
  if (node.lookup) each_lookup_expression(*node.lookup, one);
  switch (node.op) {
    case PlanOp::kAllNodesScan:
    case PlanOp::kNodeByLabelScan: return one(as<PlanNodeScan>(node).first_id);
    case PlanOp::kNodeByIdSeek:
    case PlanOp::kRelationshipByIdSeek: return one(as<PlanIdSeek>(node).ids);
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipIndexSeek:
      for (const SeekKey& key : as<PlanIndexSeek>(node).keys) each_seek_expression(key, one);
      return;
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: return all(as<PlanExpand>(node).predicates);
    case PlanOp::kPathSearch:
      one(as<PlanPathSearch>(node).count);
      return all(as<PlanPathSearch>(node).pattern.conditions());
    case PlanOp::kFilter: return all(as<PlanFilter>(node).predicates);
    case PlanOp::kProjection: return items(as<PlanProjection>(node).items);
    case PlanOp::kEagerAggregation:
      items(as<PlanAggregation>(node).grouping);
      return items(as<PlanAggregation>(node).aggregations);
    case PlanOp::kDistinct: return items(as<PlanDistinct>(node).grouping);
    case PlanOp::kSort:
    case PlanOp::kPartialSort:
    case PlanOp::kTop: one(as<PlanSort>(node).limit); return one(as<PlanSort>(node).skip);
    case PlanOp::kLimitWithTies: all(as<PlanLimitWithTies>(node).keys); [[fallthrough]];
    case PlanOp::kSkip:
    case PlanOp::kLimit: one(as<PlanLimit>(node).count); return one(as<PlanLimit>(node).skip);
    case PlanOp::kShow: return all(static_cast<const ShowCommand*>(as<PlanShow>(node).command)->names);
    case PlanOp::kTopBound: return one(as<PlanTopBound>(node).key);
    case PlanOp::kUnwind: return one(as<PlanUnwind>(node).list);
    case PlanOp::kLoadCsv: return one(as<PlanLoadCsv>(node).url);
    case PlanOp::kProcedureCall:
      if (const SearchSubplans* search = as<PlanProcedureCall>(node).search)
        all({search->listing, search->test, search->recheck});
      return all(as<PlanProcedureCall>(node).arguments);
    case PlanOp::kUse: return all(as<PlanGraphPart>(node).arguments);
    case PlanOp::kCreate: return each_created(as<PlanCreate>(node).nodes, as<PlanCreate>(node).relationships, visit);
    case PlanOp::kSetProperties:
    case PlanOp::kRemove: return each_set_item(as<PlanSet>(node).items, visit);
    case PlanOp::kDelete: return all(as<PlanDelete>(node).expressions);
    case PlanOp::kMerge:
      each_created(as<PlanMerge>(node).nodes, as<PlanMerge>(node).relationships, visit);
      each_set_item(as<PlanMerge>(node).on_create, visit);
      return each_set_item(as<PlanMerge>(node).on_match, visit);
    case PlanOp::kForeach: return one(as<PlanForeach>(node).list);
    case PlanOp::kTransactionApply: return one(as<PlanTransactionApply>(node).options->batch_size);
    case PlanOp::kValueHashJoin: one(as<PlanHashJoin>(node).left_key); return one(as<PlanHashJoin>(node).right_key);
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& step : as<PlanMultiwayJoin>(node).steps) each_step_expression(step, visit);
      for (const auto& list : as<PlanMultiwayJoin>(node).branches) {
        for (const CountedBranch& branch : list) each_branch_expression(branch, visit);
      }
      return;
    default: return;
  }
}

void add_reads(const Expr* e, SlotSet* out) {
  collect_slots(e, out);
  out->insert(e->arguments.begin(), e->arguments.end());
  for (const Expr* child : e->children) {
    if (child) add_reads(child, out);
  }
}

namespace {

void add_step(const MultiwayStep& step, SlotSet* out) {
  for (const MultiwayEdge& e : step.edges) {
    out->insert(e.from);
    out->insert(e.unique_slots.begin(), e.unique_slots.end());
  }
  for (const MultiwayEdge& e : step.tests) out->insert(e.from);
  out->insert(step.differs.begin(), step.differs.end());
}

void add_structure(const PlanNode& node, SlotSet* out) {
  const auto list = [&](const auto& slots) { out->insert(slots.begin(), slots.end()); };
  switch (node.op) {
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: {
      const auto& n = as<PlanExpand>(node);
      out->insert(n.from);
      if (node.op == PlanOp::kExpandInto || node.op == PlanOp::kOptionalExpandInto) out->insert(n.to);
      return list(n.unique_with);
    }
    case PlanOp::kPathSearch: {
      const auto& n = as<PlanPathSearch>(node);
      out->insert(n.from);
      if (n.to_is_bound) out->insert(n.to);
      return list(n.unique_with);
    }
    case PlanOp::kProjectEndpoints: {
      const auto& n = as<PlanProjectEndpoints>(node);
      out->insert({n.relationship, n.from, n.to});
      return;
    }
    case PlanOp::kEagerAggregation: out->insert(as<PlanAggregation>(node).weight); return;
    case PlanOp::kSemiApply:
    case PlanOp::kAntiSemiApply: out->insert(as<PlanApply>(node).key); return;
    case PlanOp::kSort:
    case PlanOp::kPartialSort:
    case PlanOp::kTop:
      for (const SortKey& key : as<PlanSort>(node).keys) out->insert(key.slot);
      return;
    case PlanOp::kProduceResults:
    case PlanOp::kEmptyResult:
      for (const auto& column : as<PlanResults>(node).columns) out->insert(column.second);
      return;
    case PlanOp::kCreate:
      for (const CreateRelationshipItem& item : as<PlanCreate>(node).relationships) out->insert({item.from, item.to});
      return;
    case PlanOp::kMerge:
      for (const CreateRelationshipItem& item : as<PlanMerge>(node).relationships) out->insert({item.from, item.to});
      return;
    case PlanOp::kMemoize: out->insert(as<PlanMemoize>(node).join_node); return list(as<PlanMemoize>(node).keys);
    case PlanOp::kNodeHashJoin: return list(as<PlanHashJoin>(node).nodes);
    case PlanOp::kUnion: list(as<PlanUnion>(node).left_slots); return list(as<PlanUnion>(node).right_slots);
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& step : as<PlanMultiwayJoin>(node).steps) add_step(step, out);
      for (const auto& branches : as<PlanMultiwayJoin>(node).branches) {
        for (const CountedBranch& branch : branches) add_step(branch.step, out);
      }
      return;
    default: return;
  }
}

}  // namespace

void add_reads(const PlanNode& node, SlotSet* out) {
  add_structure(node, out);
  each_expression(node, [&](Expr* e) { add_reads(e, out); });
  out->erase(kNoSlot);
}

void add_reads_of_tree(const PlanNode* node, SlotSet* out) {
  for (; node; node = node->left) {
    add_reads(*node, out);
    if (node->right) add_reads_of_tree(node->right, out);
  }
}

SlotSet created_slots(const PlanMerge& merge) {
  SlotSet slots;
  for (const CreateNodeItem& item : merge.nodes) slots.insert(item.node);
  for (const CreateRelationshipItem& item : merge.relationships) slots.insert(item.relationship);
  return slots;
}

}  // namespace graft::cypher
