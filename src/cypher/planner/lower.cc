// Expressions: plans for the subqueries and patterns inside, and predicates as operators.

#include <algorithm>
#include <cmath>

#include "cypher/functions/registry.h"
#include "cypher/plan/describe.h"
#include "cypher/planner/path_predicates.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/fold.h"

namespace graft::cypher {

void PlanBuilder::lower_all(std::vector<Expr*>* list, const PlanStream& s) {
  for (Expr*& e : *list) e = lower(e, s);
}

void PlanBuilder::lower_labels(LabelExpr* labels, const PlanStream& s) {
  if (!labels) return;
  if (labels->dynamic) labels->dynamic = lower(labels->dynamic, s);
  for (LabelExpr* child : labels->children) lower_labels(child, s);
}

namespace {

// Whether the expression cannot fail, so that it need not be evaluated.
bool harmless(const Expr* e) {
  return e->kind == ExprKind::kLiteral || e->kind == ExprKind::kVariable ||
         (e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable);
}

}  // namespace

// size([(a)-->(b) WHERE p | x]) is COUNT { (a)-->(b) WHERE p }: no list is made.
Expr* PlanBuilder::size_as_count(Expr* e) {
  const bool size = options_.optimise && e->kind == ExprKind::kFunction && e->function && e->function->name == "size" &&
                    e->children.size() == 1;
  if (!size || e->children[0]->kind != ExprKind::kPatternComprehension) return e;
  const Expr* list = e->children[0];
  if (list->plan || list->pattern->slot != kNoSlot || !harmless(list->children[1])) return e;
  Expr* count = make_expr(ExprKind::kCountSubquery, {list->children[0]}, draft_.arena());
  count->position = e->position;
  count->pattern = list->pattern;
  return count;
}

// length(p), size(relationships(p)) and the like, if the row has that number. Else null.
Expr* PlanBuilder::known_length(Expr* e, const PlanStream& s) {
  const std::optional<Measure> measure = options_.optimise ? measure_of(e, draft_) : std::nullopt;
  if (!measure || !s.bound.contains(draft_.length_of(measure->of))) return nullptr;
  Expr* length = variable_of(draft_.length_of(measure->of), draft_.arena());
  length->name = to_text(*e);
  if (measure->plus == 0) return length;
  length->name = "length(" + draft_.plan().slots[static_cast<size_t>(measure->of)].name + ")";
  return make_expr(ExprKind::kAdd, {length, integer_literal(measure->plus, draft_.arena())}, draft_.arena());
}

// COUNT { ... } > 0 only asks whether there is a row. *negated: it asks whether there is none.
Expr* PlanBuilder::count_as_exists(Expr* e, bool* negated) {
  if (!options_.optimise || e->children.size() != 2 || !e->children[1] || e->children[1]->kind != ExprKind::kLiteral ||
      e->children[1]->literal.type() != graph::ValueType::kInteger)
    return nullptr;
  const int64_t n = e->children[1]->literal.as_integer();
  const bool some = (e->kind == ExprKind::kGreater && n == 0) || (e->kind == ExprKind::kGreaterEqual && n == 1) ||
                    (e->kind == ExprKind::kNotEqual && n == 0);
  const bool none = (e->kind == ExprKind::kEqual && n == 0) || (e->kind == ExprKind::kLess && n == 1) ||
                    (e->kind == ExprKind::kLessEqual && n == 0);
  const Expr* count = some || none ? size_as_count(e->children[0]) : nullptr;
  if (!count || count->kind != ExprKind::kCountSubquery || count->plan) return nullptr;
  *negated = none;
  Expr* exists = draft_.arena()->make<Expr>(*count);
  exists->kind = ExprKind::kExists;
  return exists;
}

Expr* PlanBuilder::lower(Expr* e, const PlanStream& s) {
  if (!e || e->plan) return e;
  if (Expr* length = known_length(e, s)) return length;
  bool none = false;
  if (Expr* exists = count_as_exists(e, &none)) e = none ? make_expr(ExprKind::kNot, {exists}, draft_.arena()) : exists;
  e = size_as_count(e);
  if (e->pattern || e->query) {
    lower_subquery(e, s);
    return e;
  }
  // A local variable is visible only after its list. But since no two variables share a slot, all children may see it.
  const SlotSet saved = locals_;
  if (e->kind != ExprKind::kVariable && e->slot != kNoSlot) locals_.insert(e->slot);
  if (e->slot2 != kNoSlot) locals_.insert(e->slot2);
  for (Expr*& child : e->children) child = lower(child, s);
  lower_labels(e->labels, s);
  locals_ = saved;
  return options_.optimise ? fold_top(e, draft_.arena()) : e;
}

void PlanBuilder::lower_subquery(Expr* e, const PlanStream& s) {
  SlotSet scope = s.bound;
  scope.insert(locals_.begin(), locals_.end());
  const SlotSet needed = slots_of(e, scope);
  e->arguments.assign(needed.begin(), needed.end());
  PlanStream outer;
  outer.bound = needed;
  outer.runs = s.runs * s.rows;
  const SlotSet saved = std::exchange(locals_, SlotSet{});
  const bool one_row = e->kind == ExprKind::kExists || (e->kind == ExprKind::kPatternExpression && !e->wants_list);
  const bool few = std::exchange(few_rows_wanted_, one_row);
  draft_.begin_subplan();
  PlanStream inner;
  switch (e->kind) {
    case ExprKind::kPatternExpression: inner = match_.pattern_stream({e->pattern}, nullptr, outer, true); break;
    case ExprKind::kPatternComprehension: {
      inner = match_.pattern_stream({e->pattern}, e->children[0], outer, true);
      PlanProjection* projection = draft_.node<PlanProjection>();
      projection->items.push_back({e->slot, lower(e->children[1], inner)});
      inner.bound.insert(e->slot);
      draft_.push(&inner, projection, inner.rows);
      break;
    }
    case ExprKind::kShortestPath:
      inner = match_.pattern_stream({e->pattern}, nullptr, outer, true);
      e->slot = e->pattern->slot;
      break;
    default:
      if (e->pattern) {
        inner = match_.pattern_stream({e->pattern}, e->children[0], outer, true);
        break;
      }
      inner = query(*e->query, outer, needed);
      if (e->kind == ExprKind::kCollectSubquery) e->slot = e->query->slots[0];
      break;
  }
  locals_ = saved;
  few_rows_wanted_ = few;
  e->plan = draft_.end_subplan(&inner);
}

// ---- Predicates ---------------------------------------------------------------------------------------------------

namespace {

int predicate_cost(const Expr* e) {
  if (e->kind == ExprKind::kHasLabels || e->kind == ExprKind::kUniqueRelationships || e->kind == ExprKind::kHasType)
    return 0;
  if (e->pattern || e->query) return 100;
  int cost = 1;
  for (const Expr* child : e->children) cost += child ? predicate_cost(child) : 0;
  return cost;
}

}  // namespace

void PlanBuilder::filter(std::vector<Expr*> predicates, PlanStream* s) {
  std::vector<Expr*> plain;
  std::vector<std::pair<Expr*, bool>> semi;  // EXISTS and patterns as SemiApply; true: NOT
  for (Expr* e : predicates) {
    bool negated = e->kind == ExprKind::kNot, none = false;
    Expr* inner = negated ? e->children[0] : e;
    if (Expr* exists = count_as_exists(inner, &none)) {
      inner = exists;
      negated ^= none;
    }
    if (inner->kind == ExprKind::kPatternExpression || inner->kind == ExprKind::kExists) {
      semi.emplace_back(inner, negated);
    } else {
      Expr* lowered = lower(e, *s);
      const bool known = options_.optimise && lowered->kind == ExprKind::kLiteral;
      if (known && lowered->literal.type() == graph::ValueType::kBoolean && lowered->literal.as_boolean())
        continue;  // always true
      plain.push_back(lowered);
    }
  }
  if (plain.empty() && semi.empty()) return;
  draft_.leaf_or_top(s);
  if (!plain.empty()) {
    std::stable_sort(plain.begin(), plain.end(),
                     [](const Expr* a, const Expr* b) { return predicate_cost(a) < predicate_cost(b); });
    PlanFilter* filter = draft_.node<PlanFilter>();
    const double rows = s->rows * estimates_.selectivity(plain);
    filter->predicates = std::move(plain);
    draft_.push(s, filter, rows);
  }
  for (auto& [e, negated] : semi) {
    lower(e, *s);
    PlanApply* apply = draft_.node<PlanApply>(negated ? PlanOp::kAntiSemiApply : PlanOp::kSemiApply);
    apply->left = s->top;
    apply->right = e->plan;
    if (!few_rows_wanted_) match_.offer_semi_join(*e, *s, apply);
    // As if matches fell on rows at random. They seldom do, so neither answer is taken to be certain
    const double some = std::clamp(1 - std::exp(-e->plan->estimated_rows), 0.001, 0.9);
    draft_.place(s, apply, s->rows * (negated ? 1 - some : some));
  }
}

}  // namespace graft::cypher
