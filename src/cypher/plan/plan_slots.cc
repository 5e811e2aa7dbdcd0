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
    case PlanOp::kNodeByLabelScan: return one(node.as<PlanNodeScan>().first_id);
    case PlanOp::kNodeByIdSeek:
    case PlanOp::kRelationshipByIdSeek: return one(node.as<PlanIdSeek>().ids);
    case PlanOp::kNodeIndexSeek:
    case PlanOp::kNodeIndexScan:
    case PlanOp::kRelationshipIndexSeek:
      for (const SeekKey& key : node.as<PlanIndexSeek>().keys) each_seek_expression(key, one);
      return;
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: return all(node.as<PlanExpand>().predicates);
    case PlanOp::kPathSearch:
      one(node.as<PlanPathSearch>().count);
      return all(node.as<PlanPathSearch>().pattern.conditions());
    case PlanOp::kFilter: return all(node.as<PlanFilter>().predicates);
    case PlanOp::kProjection: return items(node.as<PlanProjection>().items);
    case PlanOp::kEagerAggregation:
      items(node.as<PlanAggregation>().grouping);
      return items(node.as<PlanAggregation>().aggregations);
    case PlanOp::kDistinct: return items(node.as<PlanDistinct>().grouping);
    case PlanOp::kSort:
    case PlanOp::kPartialSort:
    case PlanOp::kTop: one(node.as<PlanSort>().limit); return one(node.as<PlanSort>().skip);
    case PlanOp::kLimitWithTies: all(node.as<PlanLimitWithTies>().keys); [[fallthrough]];
    case PlanOp::kSkip:
    case PlanOp::kLimit: one(node.as<PlanLimit>().count); return one(node.as<PlanLimit>().skip);
    case PlanOp::kShow: return all(node.as<PlanShow>().command->as<ShowCommand>().names);
    case PlanOp::kTopBound: return one(node.as<PlanTopBound>().key);
    case PlanOp::kUnwind: return one(node.as<PlanUnwind>().list);
    case PlanOp::kLoadCsv: return one(node.as<PlanLoadCsv>().url);
    case PlanOp::kProcedureCall:
      if (const SearchSubplans* search = node.as<PlanProcedureCall>().search)
        all({search->listing, search->test, search->recheck});
      return all(node.as<PlanProcedureCall>().arguments);
    case PlanOp::kUse: return all(node.as<PlanGraphPart>().arguments);
    case PlanOp::kCreate: return each_created(node.as<PlanCreate>().nodes, node.as<PlanCreate>().relationships, visit);
    case PlanOp::kSetProperties:
    case PlanOp::kRemove: return each_set_item(node.as<PlanSet>().items, visit);
    case PlanOp::kDelete: return all(node.as<PlanDelete>().expressions);
    case PlanOp::kMerge:
      each_created(node.as<PlanMerge>().nodes, node.as<PlanMerge>().relationships, visit);
      each_set_item(node.as<PlanMerge>().on_create, visit);
      return each_set_item(node.as<PlanMerge>().on_match, visit);
    case PlanOp::kForeach: return one(node.as<PlanForeach>().list);
    case PlanOp::kTransactionApply: return one(node.as<PlanTransactionApply>().options->batch_size);
    case PlanOp::kValueHashJoin: one(node.as<PlanHashJoin>().left_key); return one(node.as<PlanHashJoin>().right_key);
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& step : node.as<PlanMultiwayJoin>().steps) each_step_expression(step, visit);
      for (const auto& list : node.as<PlanMultiwayJoin>().branches) {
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

}  // namespace

void add_structural_reads(const PlanNode& node, SlotSet* out) {
  const auto list = [&](const auto& slots) { out->insert(slots.begin(), slots.end()); };
  switch (node.op) {
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto:
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: {
      const auto& n = node.as<PlanExpand>();
      out->insert(n.from);
      if (node.op == PlanOp::kExpandInto || node.op == PlanOp::kOptionalExpandInto) out->insert(n.to);
      return list(n.unique_with);
    }
    case PlanOp::kPathSearch: {
      const auto& n = node.as<PlanPathSearch>();
      out->insert(n.from);
      if (n.to_is_bound) out->insert(n.to);
      return list(n.unique_with);
    }
    case PlanOp::kProjectEndpoints: {
      const auto& n = node.as<PlanProjectEndpoints>();
      out->insert({n.relationship, n.from, n.to});
      return;
    }
    case PlanOp::kEagerAggregation: out->insert(node.as<PlanAggregation>().weight); return;
    case PlanOp::kSemiApply:
    case PlanOp::kAntiSemiApply: out->insert(node.as<PlanApply>().key); return;
    case PlanOp::kSort:
    case PlanOp::kPartialSort:
    case PlanOp::kTop:
      for (const SortKey& key : node.as<PlanSort>().keys) out->insert(key.slot);
      return;
    case PlanOp::kProduceResults:
    case PlanOp::kEmptyResult:
      for (const auto& column : node.as<PlanResults>().columns) out->insert(column.second);
      return;
    case PlanOp::kCreate:
      for (const CreateRelationshipItem& item : node.as<PlanCreate>().relationships) out->insert({item.from, item.to});
      return;
    case PlanOp::kMerge:
      for (const CreateRelationshipItem& item : node.as<PlanMerge>().relationships) out->insert({item.from, item.to});
      return;
    case PlanOp::kMemoize: out->insert(node.as<PlanMemoize>().join_node); return list(node.as<PlanMemoize>().keys);
    case PlanOp::kNodeHashJoin: return list(node.as<PlanHashJoin>().nodes);
    case PlanOp::kUnion: list(node.as<PlanUnion>().left_slots); return list(node.as<PlanUnion>().right_slots);
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& step : node.as<PlanMultiwayJoin>().steps) add_step(step, out);
      for (const auto& branches : node.as<PlanMultiwayJoin>().branches) {
        for (const CountedBranch& branch : branches) add_step(branch.step, out);
      }
      return;
    default: return;
  }
}

void add_reads(const PlanNode& node, SlotSet* out) {
  add_structural_reads(node, out);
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
