// Rewrites that save a sort or a plan for each row: ORDER BY that an index serves, and optional expansions.

#include <algorithm>
#include <utility>

#include "cypher/plan/expression_traits.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/wanted_order.h"
#include "cypher/planner/rewrite/deferred_errors.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {
namespace {

// The leaf that can return the rows of a plan in the order of some keys.
struct OrderSource {
  PlanNode* leaf = nullptr;
  const PlanFilter* filter = nullptr;  // right above it
  ServedOrder served;                  // no keys: there is no such leaf
};

bool is_node_scan(const PlanNode& n) { return n.op == PlanOp::kAllNodesScan || n.op == PlanOp::kNodeByLabelScan; }

bool hands_order_on(const PlanNode& n) {
  if (n.right != nullptr && has_side_effects(*n.right)) return false;  // the values may have changed since the seek
  if (n.op == PlanOp::kFallback) return is_ordered_fallback(n);
  if (n.op == PlanOp::kPartialSort) return n.as<PlanSort>().within_entity;
  return has_trait(n, OperatorTraits::kKeepsOrder) || n.op == PlanOp::kDistinct || n.op == PlanOp::kOptional;
}

OrderSource source_of_order(PlanNode* n, std::vector<OrderKey> keys, const PlanFilter* filter = nullptr) {
  for (; hands_order_on(*n) && !keys.empty(); n = n->left) {
    if (n->op == PlanOp::kProjection) follow_items(n->as<PlanProjection>().items, &keys);
    if (n->op == PlanOp::kApply && has_at_most_one_row(n->left)) {
      if (const OrderSource inner = source_of_order(n->right, keys, filter); inner.served.keys > 0) return inner;
    }
    filter = n->op == PlanOp::kFilter ? &n->as<PlanFilter>() : nullptr;
  }
  if (is_node_scan(*n) && n->lookup == nullptr)
    return {n, filter, order_of_node_scan(n->as<PlanNodeScan>().node, keys)};
  if (n->op != PlanOp::kNodeIndexSeek && n->op != PlanOp::kNodeIndexScan && n->op != PlanOp::kRelationshipIndexSeek)
    return {};
  return {n, filter, order_of_seek(n->as<PlanIndexSeek>(), keys)};
}

// The x of `id(n) > x`, or of `id(n) < x` for a descending scan. Null: the filter has no such bound.
Expr* first_id_of(const PlanNodeScan& scan, const PlanFilter& filter) {
  for (const Expr* e : filter.predicates) {
    const bool less = is_one_of(e, {ExprKind::kLess, ExprKind::kLessEqual});
    if (!less && !is_one_of(e, {ExprKind::kGreater, ExprKind::kGreaterEqual})) continue;
    const size_t side = less == scan.descending ? 0 : 1;
    Expr* bound = e->children[1 - side];
    OrderKey key;
    if (key.follow(*e->children[side]) && order_of_node_scan(scan.node, {&key, 1}).keys > 0 &&
        is_one_of(bound, {ExprKind::kLiteral, ExprKind::kParameter, ExprKind::kVariable}) && bound->slot != scan.node)
      return bound;
  }
  return nullptr;
}

// False: the leaf already serves another order.
bool impose_order(const OrderSource& source) {
  const auto direct = [&](auto* leaf) {
    if (!std::exchange(leaf->ordered, true)) leaf->descending = source.served.descending;
    return leaf->descending == source.served.descending;
  };
  if (!is_node_scan(*source.leaf)) {
    auto* seek = &source.leaf->as<PlanIndexSeek>();
    if (!seek->ordered) {
      seek->merges_list = source.served.merges_list;
      seek->equal_sort_keys = source.served.equal_keys;
    }
    return direct(seek) && seek->merges_list == source.served.merges_list;
  }
  auto* scan = &source.leaf->as<PlanNodeScan>();
  if (!direct(scan)) return false;
  scan->hinted = true;  // no multiway join may start elsewhere
  if (source.filter != nullptr) scan->first_id = first_id_of(*scan, *source.filter);
  return true;
}

// A semi-join reads all of its pattern, which seldom pays for the rows of one page.
void expect_fewer_runs(PlanNode* n, double share) {
  for (; hands_order_on(*n); n = n->left) {
    if (n->op == PlanOp::kSemiApply || n->op == PlanOp::kAntiSemiApply) n->as<PlanApply>().runs *= share;
  }
}

// The aggregation whose groups are sorted, for whose input *keys are restated. Null: there is none.
PlanNode* aggregation_below(const PlanSort& sort, std::vector<OrderKey>* keys) {
  std::vector<OrderKey> below = *keys;
  PlanNode* n = sort.left;
  for (; n->op == PlanOp::kProjection; n = n->left) follow_items(n->as<PlanProjection>().items, &below);
  if (n->op != PlanOp::kEagerAggregation) return nullptr;
  follow_items(n->as<PlanAggregation>().grouping, &below);
  *keys = std::move(below);
  return n;
}

// An error counts only if its row would reach the page.
void fail_late(PlanNode* n) {
  for (; n != nullptr && hands_order_on(*n); n = n->left) {
    if (n->op == PlanOp::kFilter) n->as<PlanFilter>().fails_late = true;
    if (n->op == PlanOp::kApply) fail_late(n->right);
  }
}

// A Top has to see the rows that tie with its last one, and the row behind them. So the filter below it defers its
// errors, and only the rows of the page are rechecked.
void recheck_page(PlanLink* top, PlanDraft* draft) {
  PlanLink* link = &(*top)->left;
  while ((*link)->op == PlanOp::kProjection) link = &(*link)->left;
  if ((*link)->op != PlanOp::kFilter) return;
  std::vector<Expr*> deferred;
  if (const Expr* recheck = recheck_of(**link)) {
    deferred = recheck->children;
    *link = (*link)->left;
  } else {
    for (Expr* e : (*link)->as<PlanFilter>().predicates) {
      if (!may_fail(*e, draft->plan().slots) || !is_deterministic(*e)) continue;
      e->defers_errors = true;
      deferred.push_back(e);
    }
  }
  if (deferred.empty()) return;
  const PlanNode* const rows = (*link)->op == PlanOp::kFilter ? (*link)->left : *link;
  SlotSet reads;
  for (const Expr* e : deferred) reads.merge(slots_of(e, {rows->available.begin(), rows->available.end()}));
  for (PlanNode* n = *top; n != rows; n = n->left) {
    SlotSet available = reads;
    available.insert(n->available.begin(), n->available.end());
    n->available.assign(available.begin(), available.end());
  }
  add_recheck(top, std::move(deferred), nullptr, draft);
}

// The sorts of a Fallback have the order of its rows, and so need to keep no more than the limit.
void limit_sorting_methods(PlanNode* n, const PlanLimit& limit, Expr* skip) {
  const auto keeps_rows = [](const PlanNode& op) {
    return op.op == PlanOp::kProjection || (op.op == PlanOp::kPartialSort && op.as<PlanSort>().within_entity);
  };
  while (keeps_rows(*n) || (n->op == PlanOp::kApply && has_at_most_one_row(n->left)))
    n = n->op == PlanOp::kApply ? n->right : n->left;
  if (!is_ordered_fallback(*n)) return;
  for (PlanNode* side : {n->left.get(), n->right.get()}) {
    if (is_ordered_fallback(*side)) limit_sorting_methods(side, limit, skip);
    if (side->op != PlanOp::kSort) continue;
    side->op = PlanOp::kTop;
    side->as<PlanSort>().limit = limit.count;
    side->as<PlanSort>().skip = skip;
    side->as<PlanSort>().on_demand = false;
    side->estimated_rows = std::min(side->estimated_rows, limit.estimated_rows);
  }
}

// Makes a Top of the Sort below a LIMIT that is computed, or stands in a later clause.
void limit_sort_below(const PlanLimit& limit) {
  const auto is_constant = [](const Expr* e) {
    SlotSet slots;
    collect_slots(e, &slots);
    return slots.empty() && is_repeatable(e);
  };
  Expr* skip = limit.skip;
  PlanNode* n = limit.left;
  const auto runs_once = [](const PlanNode& op) { return op.op == PlanOp::kApply && has_at_most_one_row(op.left); };
  while (n->op == PlanOp::kProjection || (n->op == PlanOp::kSkip && skip == nullptr) || runs_once(*n)) {
    if (n->op == PlanOp::kSkip) skip = n->as<PlanLimit>().count;
    n = n->op == PlanOp::kApply ? n->right : n->left;
  }
  if (!is_constant(limit.count) || (skip != nullptr && !is_constant(skip))) return;
  limit_sorting_methods(n, limit, skip);
  if (n->op != PlanOp::kSort && n->op != PlanOp::kPartialSort) return;
  auto* sort = &n->as<PlanSort>();
  if (n->op == PlanOp::kSort) sort->op = PlanOp::kTop;
  sort->limit = limit.count;
  sort->skip = skip;
  sort->estimated_rows = limit.estimated_rows;
}

}  // namespace

size_t provide_order(PlanNode* top, const std::vector<OrderKey>& keys) {
  const OrderSource source = source_of_order(top, keys);
  if (source.served.keys == 0 || !impose_order(source)) return 0;
  const size_t served = source.served.keys;
  if (is_node_scan(*source.leaf)) return served;
  const auto& seek = source.leaf->as<PlanIndexSeek>();
  // The entries of an index that are equal in all its keys have the order of their ids.
  const bool has_ids = served < keys.size() && source.served.index_keys == seek.properties.size() &&
                       order_of_node_scan(seek.entity, std::span(keys).subspan(served)).keys > 0;
  return has_ids ? served + 1 : served;
}

// Turns an OPTIONAL MATCH of one relationship into an optional expansion, so that no plan runs per row.
void PlanRewriter::optional_expand(PlanLink* link) {
  if ((*link)->op != PlanOp::kApply || (*link)->right->op != PlanOp::kOptional || (*link)->before_procedure) return;
  const auto& optional = ((*link)->right)->as<PlanOptional>();
  const PlanNode* inner = optional.left;
  std::vector<Expr*> predicates;
  if (inner->op == PlanOp::kFilter) {
    predicates = inner->as<PlanFilter>().predicates;
    inner = inner->left;
  }
  const bool into = inner->op == PlanOp::kExpandInto;
  if ((inner->op != PlanOp::kExpandAll && !into) || inner->left->op != PlanOp::kArgument) return;
  const auto& expand = inner->as<PlanExpand>();
  const bool all_set = std::all_of(optional.nulls.begin(), optional.nulls.end(), [&](Slot slot) {
    return slot == expand.relationship || (slot == expand.to && !into);
  });
  if (!all_set || !expand.unique_with.empty()) return;
  PlanExpand* out = draft_.node<PlanExpand>(into ? PlanOp::kOptionalExpandInto : PlanOp::kOptionalExpandAll);
  out->from = expand.from;
  out->relationship = expand.relationship;
  out->to = expand.to;
  out->direction = expand.direction;
  out->types = expand.types;
  out->lookup = expand.lookup;
  out->predicates = std::move(predicates);
  draft_.replace(link, out, (*link)->left, (*link)->available, (*link)->estimated_rows);
}

// Removes an ORDER BY whose order a leaf provides. If it provides only the first keys, or the order of the input of an
// aggregation, the Top stays and its input ends early.
void PlanRewriter::serve_order(PlanLink* link) {
  if ((*link)->op == PlanOp::kLimit && draft_.uses(Optimisation::kTopRows))
    return limit_sort_below((*link)->as<PlanLimit>());
  if ((*link)->op != PlanOp::kSort && (*link)->op != PlanOp::kTop) return;
  auto* sort = &(*link)->as<PlanSort>();
  std::vector<OrderKey> keys;
  keys.reserve(sort->keys.size());
  for (const SortKey& key : sort->keys) keys.push_back({key.slot, key.descending});
  PlanLink grouped(aggregation_below(*sort, &keys));
  PlanLink* input = grouped != nullptr ? &grouped->left : &sort->left;
  const OrderSource source = source_of_order(*input, keys);
  if (source.served.keys == 0 || !may_skip_rows(*sort->left)) return;
  const bool scan = is_node_scan(*source.leaf), ties = grouped != nullptr || source.served.keys < sort->keys.size();
  if ((sort->limit == nullptr && (ties || scan || source.served.merges_list)) || !impose_order(source)) return;
  expect_fewer_runs(*input, (sort->estimated_rows + 1) / (sort->left->estimated_rows + 1));
  if (sort->limit != nullptr) fail_late(*input);
  if (ties) {
    if (grouped != nullptr) count_below(&grouped, {});  // while nothing stands between it and the pattern
    else recheck_page(link, &draft_);
    auto* limit = draft_.node<PlanLimitWithTies>();
    limit->count = sort->limit;
    limit->skip = sort->skip;
    limit->counts_groups = grouped != nullptr;
    for (size_t i = 0; i < source.served.keys; ++i) limit->keys.push_back(expression_of(keys[i], draft_.arena()));
    return draft_.replace(input, limit, *input, (*input)->available, sort->estimated_rows);
  }
  if (!sort->limit) {
    *link = sort->left;
    return;
  }
  PlanLimit* limit = draft_.node<PlanLimit>(PlanOp::kLimit);
  limit->count = sort->limit;
  limit->skip = sort->skip;
  draft_.replace(link, limit, sort->left, sort->available, sort->estimated_rows);
  if (draft_.uses(Optimisation::kTopRows)) limit_sort_below(*limit);
}

}  // namespace graft::cypher
