#include "cypher/planner/rewrite/plan_rewriter.h"

#include <algorithm>
#include <functional>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/plan/search_subplans.h"
#include "cypher/planner/rewrite/index_extremes.h"
#include "cypher/planner/rewrite/path_summaries.h"
#include "cypher/planner/rewrite/proved_labels.h"

namespace graft::cypher {
namespace {

SlotSet set_of(const std::vector<Slot>& slots) { return {slots.begin(), slots.end()}; }

// The lines of LOAD CSV, which the error of a write names.
SlotSet csv_lines_below(const PlanNode* top) {
  SlotSet lines;
  for (const PlanNode* n = top; n != nullptr; n = n->left) {
    if (n->op == PlanOp::kLoadCsv) lines.insert(n->as<PlanLoadCsv>().line_slot);
  }
  return lines;
}

// Stops at a volatile one, which has to see each row.
PlanLink* skip_projections(PlanLink* link, SlotSet* reads) {
  while ((*link)->op == PlanOp::kProjection && has_deterministic_expressions(**link)) {
    add_reads(**link, reads);
    link = &(*link)->left;
  }
  return link;
}

// True: nothing was left of the operator, and *link is the one below.
bool drop_unread_paths(PlanLink* link, const SlotSet& needed) {
  auto* projection = (*link)->op == PlanOp::kProjection ? &(*link)->as<PlanProjection>() : nullptr;
  if (projection == nullptr || !projection->of_paths) return false;
  std::erase_if(projection->items, [&](const SlotExpr& item) { return !needed.contains(item.slot); });
  if (projection->items.empty()) *link = projection->left;
  return projection->items.empty();
}

// An OPTIONAL MATCH that nothing reads only repeats rows. True: that does not matter, and *link is the operator below.
bool drop_unread_optional(PlanLink* link, const SlotSet& needed, const Demand& demand) {
  const PlanNode& apply = **link;
  if (demand.every_row || demand.count != nullptr || apply.op != PlanOp::kApply || apply.right->op != PlanOp::kOptional)
    return false;
  const auto is_needed = [&](Slot slot) { return needed.contains(slot); };
  if (std::ranges::any_of(apply.right->as<PlanOptional>().nulls, is_needed) || !is_deterministic(*apply.right))
    return false;
  *link = apply.left;
  return true;
}

}  // namespace

void PlanRewriter::run() {
  rewrite(&draft_.plan().root, SlotSet{});
  for (PlanSort* top : tops_) {
    pass_bound_down(top);
    verifier_.after_rewrite();
  }
}

void PlanRewriter::rewrite(PlanLink* link, SlotSet needed, Demand demand) {
  const SlotSet csv_lines = csv_lines_below(*link);
  bool in_chain = false;
  const PlanNode* parent = nullptr;
  bool may_end_early = link != &draft_.plan().root;
  for (PlanLink* n = link; *n && draft_.uses(Optimisation::kSubqueries); n = &(*n)->left) {
    while (unnest(n)) {
    }
    drop_repeated_labels(*n);
  }
  while (*link != nullptr) {
    WorkMeter::steps(needed.size() + (*link)->available.size());
    if (draft_.uses(Optimisation::kLateProjection) &&
        (drop_unread_paths(link, needed) || drop_unread_optional(link, needed, demand)))
      continue;
    if (draft_.uses(Optimisation::kSubqueries)) run_once(link);
    if (draft_.uses(Optimisation::kIndexOrder)) {
      serve_order(link);
      serve_extremes(*link, &draft_);
    }
    if (draft_.uses(Optimisation::kSubqueries)) optional_expand(link);
    if (summarises_paths() && (parent == nullptr || !is_covered_by(**link, *parent)))
      plan_path_folds(*link, demand, needed, may_end_early, &draft_);
    if (draft_.uses(Optimisation::kPathPruning)) meet_demand(link, demand, &draft_);
    if ((*link)->op == PlanOp::kEagerAggregation || (*link)->op == PlanOp::kDistinct) {
      if (draft_.uses(Optimisation::kHashJoins)) count_joined(*link, needed);
      count_below(link, needed);
    }
    if ((*link)->op == PlanOp::kEagerAggregation && estimates_.fixed_graph()) {
      group_join_input(*link);
      group_by_entity(&(*link)->as<PlanAggregation>());
    }
    if ((*link)->op == PlanOp::kLimit) sort_on_demand(**link);
    if ((*link)->op == PlanOp::kNodeHashJoin || (is_chain_operator(**link) && !in_chain))
      multiway_.intersect(link, needed);
    test_existence(link, needed, demand);
    in_chain = is_chain_operator(**link);
    PlanNode* n = *link;
    if (draft_.uses(Optimisation::kProvedLabels)) drop_proved_labels(n, estimates_);
    if (n->op == PlanOp::kFilter && n->as<PlanFilter>().predicates.empty()) {
      *link = n->left;
      continue;
    }
    verifier_.after_rewrite();
    link = &n->left;
    parent = n;
    may_end_early = n->op == PlanOp::kLimit || n->op == PlanOp::kLimitWithTies ||
                    (may_end_early && !has_trait(*n, OperatorTraits::kDrains));
    const bool semi = n->op == PlanOp::kSemiApply || n->op == PlanOp::kAntiSemiApply;
    if (semi) choose_semi_join(&n->as<PlanApply>());
    rewrite_expressions(n);
    if (n->op == PlanOp::kExpandAll) skip_duplicates(&n->as<PlanExpand>(), demand);
    if (n->op == PlanOp::kTop && estimates_.fixed_graph()) tops_.push_back(&n->as<PlanSort>());
    if (is_ordered_fallback(*n)) sort_distinct_rows(n, demand);
    Demand on_right = n->right ? demand_on_right(*n, demand) : Demand();
    demand = demand_on_left(*n, std::move(demand), draft_.arena());
    if (!has_trait(*n, OperatorTraits::kNarrows)) {
      if (n->right) rewrite(&n->right, set_of(n->right->available));
      needed = n->left ? set_of(n->left->available) : SlotSet{};
      continue;
    }
    std::erase_if(n->available, [&](Slot slot) { return !needed.contains(slot); });
    if (n->op == PlanOp::kExpandAll || n->op == PlanOp::kExpandInto) {
      auto* expand = &n->as<PlanExpand>();
      if (!needed.contains(expand->relationship)) expand->relationship = kNoSlot;
    }
    if (n->op == PlanOp::kPathSearch) batch_paths(&n->as<PlanPathSearch>());
    if (n->op == PlanOp::kEagerAggregation || n->op == PlanOp::kUnion) needed.clear();
    add_reads(*n, &needed);
    if (has_own_side_effects(*n)) needed.insert(csv_lines.begin(), csv_lines.end());
    if (!n->right) continue;
    // A Merge takes the slots of its left side from there.
    SlotSet right = semi ? on_right.observed : n->op == PlanOp::kMerge ? created_slots(n->as<PlanMerge>()) : needed;
    rewrite(&n->right, right, std::move(on_right));
    if (semi || n->op == PlanOp::kApply) share_runs(n);
    const bool applies = semi || n->op == PlanOp::kApply || n->op == PlanOp::kMerge;
    if (applies) add_reads_of_tree(n->right, &needed);
  }
}

void PlanRewriter::rewrite_expressions(PlanNode* n) {
  const SearchSubplans* search = n->op == PlanOp::kProcedureCall ? n->as<PlanProcedureCall>().search : nullptr;
  const std::function<void(Expr*)> visit = [&](Expr* e) {
    for (Expr* child : e->children) {
      if (child && child->kind == ExprKind::kCountSubquery && is_value_test(e)) compared_counts_.insert(child);
      if (child) visit(child);
    }
    if (!e->plan || e->kind == ExprKind::kRecheck || !rewritten_.insert(e).second) return;
    rewrite_subquery(e);
    if (search != nullptr && (e == search->listing || e == search->test)) return;  // a cache would read them ahead
    // Without arguments, or for a degree, the evaluator needs no cache.
    const bool one_step =
        e->plan->left != nullptr && e->plan->left->op == PlanOp::kArgument && e->plan->op != PlanOp::kPathSearch;
    if (!e->arguments.empty() && (!one_step || (e->plan->op == PlanOp::kMultiwayJoin && plain_degree(*e) == nullptr)))
      memoize(&e->plan, e->arguments, wants_one_row(*e));
  };
  each_expression(*n, visit);
}

void PlanRewriter::rewrite_subquery(Expr* e) {
  if (e->kind == ExprKind::kCountSubquery) {
    e->slot = kNoSlot;
    SlotSet nothing;
    Slot weight = kNoSlot;
    PlanLink* link = skip_projections(&e->plan, &nothing);
    if (is_chain_operator(**link) && multiway_.count(link, SlotSet{}, &weight, kAnyCost).has_value()) {
      e->plan = *link;  // the results of the projections are not read
      e->slot = weight;
      return rewrite(&e->plan, SlotSet{weight});
    }
    if (summarises_paths() && !compared_counts_.contains(e)) e->slot = plan_path_count(e->plan, &draft_);
    return rewrite(&e->plan, e->slot == kNoSlot ? SlotSet{} : SlotSet{e->slot});
  }
  const bool row_is_enough = wants_one_row(*e);
  rewrite(&e->plan, row_is_enough ? SlotSet{} : SlotSet{e->slot}, row_is_enough ? Demand::one_row() : Demand());
}

// Below an aggregation or DISTINCT, binds only the nodes that it reads and counts the rest of the pattern.
void PlanRewriter::count_below(PlanLink* top, const SlotSet& needed) {
  if (!has_deterministic_expressions(**top)) return;
  auto* aggregation = (*top)->op == PlanOp::kEagerAggregation ? &(*top)->as<PlanAggregation>() : nullptr;
  SlotSet reads;
  PlanLink* link = skip_projections(&(*top)->left, &reads);
  if (aggregation && (*link)->op == PlanOp::kPathSearch && demand_on_left(**top, {}, draft_.arena()).every_row) {
    SlotSet all = reads;
    add_reads(**top, &all);
    unroll_path(link, all);
  }
  PlanLink* join_link = hash_join_below(link);
  PlanNode* join = join_link ? join_link->get() : nullptr;
  const auto keep_join = [&] {
    if (join) *join_link = join;
  };
  const double cost = join ? hash_join_of(join)->cost : kAnyCost;
  if (join) *join_link = hash_join_of(join)->instead;
  if (!is_chain_operator(**link) && !(aggregation && (*link)->op == PlanOp::kRelationshipScan)) return keep_join();
  if (aggregation) count_rows(*link, aggregation);
  if (aggregation && draft_.uses(Optimisation::kCountStore) && count_from_store(top, *link)) return;
  if (!is_chain_operator(**link)) return keep_join();
  add_reads(**top, &reads);
  if (!aggregation) reads.insert(needed.begin(), needed.end());
  Slot weight = kNoSlot;
  if (!multiway_.count(link, reads, &weight, cost).has_value()) return keep_join();
  if (aggregation) aggregation->weight = weight;
  for (PlanNode* n = (*top)->left; n != *link; n = n->left) n->available.push_back(weight);
}

// Below an aggregation or DISTINCT, only counts the side of a join by value that is not read.
void PlanRewriter::count_joined(PlanNode* top, const SlotSet& needed) {
  SlotSet reads = top->op == PlanOp::kDistinct ? needed : SlotSet();
  PlanNode* n = top;
  do {
    if (!has_deterministic_expressions(*n)) return;
    add_reads(*n, &reads);
    n = n->left;
  } while (n->op == PlanOp::kProjection || n->op == PlanOp::kFilter);
  if (n->op != PlanOp::kValueHashJoin) return;
  auto* join = &n->as<PlanHashJoin>();
  const auto is_read = [&](const PlanNode* side) {
    return std::ranges::any_of(side->available, [&](Slot slot) { return reads.contains(slot); });
  };
  const bool left = is_read(join->left), right = is_read(join->right);
  if (left && (right || (!join->keeps_left_order && has_given_order(join->right)))) return;
  if (right && join->keeps_left_order) return;
  join->keeps_left_order = left;
  join->weight = draft_.new_slot(SlotKind::kValue);
  if (top->op == PlanOp::kEagerAggregation) top->as<PlanAggregation>().weight = join->weight;
  for (n = top->left; n != join->left; n = n->left) n->available.push_back(join->weight);
}

// Replaces count(x) by count(*) if x is never null.
void PlanRewriter::count_rows(PlanNode* chain, PlanAggregation* aggregation) {
  MultiwayPattern pattern;
  if (!take_pattern_apart(chain, true, &pattern) && !take_pattern_apart(chain, false, &(pattern = MultiwayPattern())))
    return;
  for (SlotExpr& item : aggregation->aggregations) {
    const Expr* e = item.expression;
    const bool plain = e->kind == ExprKind::kFunction && !e->distinct && e->name.size() == 5 && e->function &&
                       e->function->aggregate == AggregateKind::kCount && e->children.size() == 1 &&
                       e->children[0]->kind == ExprKind::kVariable && pattern.binds(e->children[0]->slot);
    if (plain) item.expression = make_expr(ExprKind::kCountStar, {}, draft_.arena());
  }
}

// MATCH (:L)-[:T]->() RETURN count(*): the counts are kept with the graph.
bool PlanRewriter::count_from_store(PlanLink* top, PlanNode* chain) {
  const auto* aggregation = &(*top)->as<PlanAggregation>();
  if (!aggregation->grouping.empty() || aggregation->aggregations.size() != 1 ||
      aggregation->aggregations[0].expression->kind != ExprKind::kCountStar)
    return false;
  MultiwayPattern p;
  if (!take_pattern_apart(chain, true, &p) || p.nodes.size() != 2 || p.edges.size() != 1 ||
      p.edges[0].direction == graph::Direction::kBoth)
    return false;
  const PatternEdge& e = p.edges[0];
  if (!p.predicates.empty() || !p.differs.empty() || !p.tests.empty() || !e.unique_slots.empty() ||
      !p.binds_node(e.from) || !p.binds_node(e.to))
    return false;
  size_t labels = 0;
  for (const auto& [node, list] : p.labels) labels += list.size();
  for (auto& [node, list] : p.labels) {
    const graph::Direction direction = node == e.from ? e.direction : graph::reversed(e.direction);
    std::erase_if(list, [&](const Token& label) {
      const bool proved = labels > 1 && draft_.uses(Optimisation::kProvedLabels) &&
                          estimates_.proves_label(label.name, e.types, direction);
      labels -= proved ? 1 : 0;
      return proved;
    });
  }
  if (labels > 1 || (labels == 1 && e.types.empty())) return false;
  PlanCountStore* count = draft_.node<PlanCountStore>(PlanOp::kRelationshipCountFromCountStore);
  count->count = aggregation->aggregations[0].slot;
  count->types = e.types;
  const Slot start = e.direction == graph::Direction::kOutgoing ? e.from : e.to;
  for (const auto& [node, list] : p.labels) {
    if (list.empty()) continue;
    count->label = draft_.label_token(list[0].name);
    count->incoming = node != start;
  }
  draft_.replace(top, count, nullptr, (*top)->available, 1);
  return true;
}

}  // namespace graft::cypher
