// WITH and RETURN: projection, aggregation, DISTINCT, ORDER BY, SKIP, LIMIT, WHERE.

#include <algorithm>
#include <cmath>

#include "cypher/functions/registry.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/fold.h"

namespace graft::cypher {

namespace {

// A subquery beside an aggregation runs after it, as in RETURN n AS m, count(*) + COUNT { (n)--() }. The variables that
// it reads must be grouping keys, and must keep their slots: otherwise its patterns would bind them anew.
void keep_grouped_variables(const Expr* e, const SlotSet& bound, const SlotSet& fixed, std::vector<SlotExpr>* keys) {
  for (Slot slot : slots_of(e, bound)) {
    if (fixed.contains(slot) ||
        std::any_of(keys->begin(), keys->end(), [&](const SlotExpr& k) { return k.slot == slot; }))
      continue;
    const auto key = std::find_if(keys->begin(), keys->end(), [&](const SlotExpr& k) {
      return k.expression->kind == ExprKind::kVariable && k.expression->slot == slot;
    });
    if (key == keys->end()) {
      throw QueryError{ErrorCode::kSyntax,
                       "Aggregation column contains implicit grouping expressions: a pattern or subquery in it uses a "
                       "variable that is not a grouping key. Compute it in a preceding WITH clause.",
                       e->position};
    }
    Expr* variable = key->expression;
    keys->push_back({slot, variable});
  }
}

// The items that do more than pass a variable on.
std::vector<SlotExpr> computed_items(const ProjectionClause& c) {
  std::vector<SlotExpr> items;
  for (const ProjectionItem& item : c.items) {
    if (item.expression->kind != ExprKind::kVariable || item.expression->slot != item.slot)
      items.push_back({item.slot, item.expression});
  }
  return items;
}

}  // namespace

// Replaces aggregations by slots, and expressions that equal a grouping key by the key's slot.
Expr* PlanBuilder::replace_aggregations(Expr* e, const std::vector<SlotExpr>& keys,
                                        std::vector<SlotExpr>* aggregations) {
  if (!e) return nullptr;
  if (is_aggregation(e)) {
    for (const SlotExpr& known : *aggregations) {
      if (same_expression(known.expression, e)) return variable_of(known.slot, draft_.arena());
    }
    const Slot slot = draft_.new_slot(SlotKind::kValue);
    aggregations->push_back({slot, e});
    return variable_of(slot, draft_.arena());
  }
  for (const SlotExpr& key : keys) {
    if (same_expression(key.expression, e)) return variable_of(key.slot, draft_.arena());
  }
  std::vector<Expr*> children;
  bool changed = false;
  for (Expr* child : e->children) {
    children.push_back(replace_aggregations(child, keys, aggregations));
    changed |= children.back() != child;
  }
  if (!changed) return e;
  Expr* copy = draft_.arena()->make<Expr>(*e);
  copy->children = std::move(children);
  return copy;
}

void PlanBuilder::aggregate(const ProjectionClause& c, std::vector<Expr*>* order, PlanStream* s, const SlotSet& fixed,
                            SlotSet* projected) {
  PlanAggregation* aggregation = draft_.node<PlanAggregation>();
  for (const ProjectionItem& item : c.items) {
    if (!contains_aggregation(item.expression)) aggregation->grouping.push_back({item.slot, item.expression});
  }
  PlanProjection* after = draft_.node<PlanProjection>();
  for (const ProjectionItem& item : c.items) {
    if (!contains_aggregation(item.expression)) continue;
    if (is_aggregation(item.expression)) {
      aggregation->aggregations.push_back({item.slot, item.expression});
    } else {
      after->items.push_back({item.slot, item.expression});
    }
  }
  for (SlotExpr& item : after->items)
    item.expression = replace_aggregations(item.expression, aggregation->grouping, &aggregation->aggregations);
  for (Expr*& e : *order) e = replace_aggregations(e, aggregation->grouping, &aggregation->aggregations);
  for (const SlotExpr& item : after->items)
    keep_grouped_variables(item.expression, s->bound, fixed, &aggregation->grouping);
  for (SlotExpr& item : aggregation->grouping) item.expression = lower(item.expression, *s);
  for (SlotExpr& item : aggregation->aggregations) item.expression = lower(item.expression, *s);
  draft_.leaf_or_top(s);
  SlotSet bound = fixed;
  for (const SlotExpr& item : aggregation->grouping) bound.insert(item.slot);
  for (const SlotExpr& item : aggregation->aggregations) bound.insert(item.slot);
  s->bound = std::move(bound);
  const double groups = estimates_.group_count(*s->top, aggregation->grouping);
  for (const SlotExpr& item : aggregation->grouping) estimates_.note_value(item.slot, item.expression);
  for (const SlotExpr& item : aggregation->aggregations)
    estimates_.note_value(item.slot, item.expression, s->rows / std::max(1.0, groups));
  if (!count_store(*aggregation, s)) draft_.push(s, aggregation, groups);
  project(after->items, s);
  *projected = s->bound;
}

void PlanBuilder::project(const std::vector<SlotExpr>& items, PlanStream* s) {
  draft_.leaf_or_top(s);
  if (items.empty()) return;
  PlanProjection* projection = draft_.node<PlanProjection>();
  for (const SlotExpr& item : items) projection->items.push_back({item.slot, lower(item.expression, *s)});
  for (const SlotExpr& item : items) {
    s->bound.insert(item.slot);
    estimates_.note_value(item.slot, item.expression);
  }
  draft_.push(s, projection, s->rows);
}

// Columns that ORDER BY does not read are computed only for the rows that SKIP and LIMIT leave. For a volatile column
// that is part of the meaning, and no optimisation.
void PlanBuilder::project_and_page(const ProjectionClause& c, const std::vector<Expr*>& order, PlanStream* s,
                                   const SlotSet& projected) {
  SlotSet sorted_by, keep = projected;
  for (const Expr* e : order) collect_slots(e, &sorted_by);
  std::vector<SlotExpr> early, late;
  for (const SlotExpr& item : computed_items(c)) {
    const bool waits = (c.limit != nullptr || c.skip != nullptr) && !sorted_by.contains(item.slot) &&
                       (draft_.uses(Optimisation::kLateProjection) || has_volatile_call(item.expression));
    (waits ? late : early).push_back(item);
    if (!waits) continue;
    keep.erase(item.slot);
    for (Slot slot : slots_of(item.expression, s->bound)) {
      keep.insert(slot);
      if (s->bound.contains(draft_.length_of(slot))) keep.insert(draft_.length_of(slot));
    }
  }
  project(early, s);
  order_and_page(c, order, s, keep);
  project(late, s);
}

void PlanBuilder::projection(const ProjectionClause& c, PlanStream* s, const SlotSet& fixed) {
  std::vector<Expr*> order;
  for (const SortItem& item : c.order) order.push_back(item.expression);
  const bool aggregating = std::any_of(c.items.begin(), c.items.end(),
                                       [](const ProjectionItem& i) { return contains_aggregation(i.expression); });
  SlotSet projected = fixed;
  for (const ProjectionItem& item : c.items) projected.insert(item.slot);
  for (Slot slot : passing_) {
    if (!aggregating && !c.distinct && s->bound.contains(slot)) projected.insert(slot);
  }
  for (const ProjectionItem& item : c.items) {
    const Slot length = draft_.length_of(item.slot);
    if (!aggregating && !c.distinct && c.kind == ClauseKind::kWith && s->bound.contains(length))
      projected.insert(length);
  }
  SlotSet ignored;
  if (aggregating) aggregate(c, &order, s, fixed, &ignored);
  else if (c.distinct) project(computed_items(c), s);
  else project_and_page(c, order, s, projected);
  if (c.distinct) {
    PlanDistinct* distinct = draft_.node<PlanDistinct>();
    for (const ProjectionItem& item : c.items)
      distinct->grouping.push_back({item.slot, variable_of(item.slot, draft_.arena())});
    s->bound = projected;
    draft_.push(s, distinct, estimates_.group_count(*s->top, distinct->grouping));
  }
  if (aggregating || c.distinct) order_and_page(c, order, s, projected);
  where(c.where, s);
  // The scope ends here
  s->bound = projected;
  if (s->top) s->top->available.assign(projected.begin(), projected.end());
}

void PlanBuilder::order_and_page(const ProjectionClause& c, const std::vector<Expr*>& order, PlanStream* s,
                                 const SlotSet& keep) {
  const auto constant = [](const Expr* e) { return e->kind == ExprKind::kLiteral || e->kind == ExprKind::kParameter; };
  const auto folded = [&](Expr* e) {
    return draft_.uses(Optimisation::kConstantFolding) ? fold(e, draft_.arena()) : e;
  };
  Expr* skip = folded(c.skip);
  Expr* most = folded(c.limit);
  const bool top =
      !order.empty() && most && constant(most) && (!skip || constant(skip)) && draft_.uses(Optimisation::kTopRows);
  const auto expected = [](const Expr* e) {
    return e->kind == ExprKind::kLiteral && e->literal.type() == graph::ValueType::kInteger
               ? static_cast<double>(e->literal.as_integer())
               : 10;
  };
  if (!order.empty()) {
    PlanProjection* keys = draft_.node<PlanProjection>();
    PlanSort* sort = draft_.node<PlanSort>(top ? PlanOp::kTop : PlanOp::kSort);
    for (size_t i = 0; i < order.size(); ++i) {
      Slot slot = order[i]->kind == ExprKind::kVariable ? order[i]->slot : kNoSlot;
      if (slot == kNoSlot) {
        slot = draft_.new_slot(SlotKind::kValue);
        keys->items.push_back({slot, lower(order[i], *s)});
      }
      sort->keys.push_back({slot, c.order[i].descending});
    }
    SlotSet needed = keep;
    if (c.where) {
      for (Slot slot : slots_of(c.where, s->bound)) needed.insert(slot);
    }
    if (!keys->items.empty()) {
      for (const SlotExpr& item : keys->items) s->bound.insert(item.slot);
      draft_.push(s, keys, s->rows);
    }
    for (const SortKey& key : sort->keys) needed.insert(key.slot);
    draft_.leaf_or_top(s);
    s->top->available.assign(needed.begin(), needed.end());
    s->bound = needed;
    if (top) {
      sort->limit = most;
      sort->skip = skip;
    }
    draft_.push(s, sort, top ? std::min(s->rows, expected(most) + (skip ? expected(skip) : 0)) : s->rows);
  }
  const auto page = [&](PlanOp op, Expr* count) {
    PlanLimit* limit = draft_.node<PlanLimit>(op);
    limit->count = lower(count, *s);
    draft_.leaf_or_top(s);
    const double n = expected(count);
    draft_.push(s, limit, op == PlanOp::kLimit ? std::min(s->rows, n) : std::max(0.0, s->rows - n));
  };
  if (skip) page(PlanOp::kSkip, skip);
  if (most && !top) page(PlanOp::kLimit, most);
}

// MATCH (n:L) RETURN count(*), MATCH ()-[:T]->() RETURN count(*): the counts are kept with the graph.
bool PlanBuilder::count_store(const PlanAggregation& aggregation, PlanStream* s) {
  if (!draft_.uses(Optimisation::kCountStore) || !aggregation.grouping.empty() || aggregation.aggregations.size() != 1)
    return false;
  const Expr* e = aggregation.aggregations[0].expression;
  if (e->distinct || (e->kind == ExprKind::kFunction &&
                      (e->function->aggregate != AggregateKind::kCount || e->children[0]->kind != ExprKind::kVariable)))
    return false;
  const Slot counted = e->kind == ExprKind::kFunction ? e->children[0]->slot : kNoSlot;
  PlanCountStore* count = nullptr;
  if (s->top->op == PlanOp::kAllNodesScan || (s->top->op == PlanOp::kNodeByLabelScan)) {
    const auto* scan = &s->top->as<PlanNodeScan>();
    if (counted != kNoSlot && counted != scan->node) return false;
    count = draft_.node<PlanCountStore>(PlanOp::kNodeCountFromCountStore);
    if (!scan->labels.empty()) count->label = scan->labels[0];
  } else if (s->top->op == PlanOp::kRelationshipScan) {
    const auto* scan = &s->top->as<PlanRelationshipScan>();
    if (!scan->directed || (counted != kNoSlot && counted != scan->relationship)) return false;
    count = draft_.node<PlanCountStore>(PlanOp::kRelationshipCountFromCountStore);
    count->types = scan->types;
  }
  if (!count) return false;
  count->count = aggregation.aggregations[0].slot;
  draft_.place(s, count, 1);
  return true;
}

}  // namespace graft::cypher
