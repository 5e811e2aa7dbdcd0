// Expressions: plans for the subqueries and patterns inside, and predicates as operators.

#include <algorithm>
#include <cmath>
#include <utility>

#include "cypher/functions/registry.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/failure.h"
#include "cypher/planner/path_predicates.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/deferred_errors.h"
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

// head(list), list[2], list[..3]: how many items of a subquery's list are read. 0: unknown, or there is no such list.
int64_t items_read(const Expr& e) {
  const Expr* list = e.children.empty() ? nullptr : e.children[0];
  if (list == nullptr || list->plan != nullptr ||
      !is_one_of(list, {ExprKind::kPatternComprehension, ExprKind::kCollectSubquery}))
    return 0;
  const auto position = [](const Expr* at) -> int64_t {  // negative: unknown, or from the end
    const bool known =
        at != nullptr && at->kind == ExprKind::kLiteral && at->literal.type() == graph::ValueType::kInteger;
    return known && at->literal.as_integer() < INT64_MAX ? at->literal.as_integer() : -1;
  };
  if (e.kind == ExprKind::kIndex) return std::max<int64_t>(position(e.children[1]) + 1, 0);
  if (e.kind == ExprKind::kSlice && (e.children[1] == nullptr || position(e.children[1]) >= 0))
    return std::max<int64_t>(position(e.children[2]), 0);
  return e.function == builtin_function("head") || e.function == builtin_function("isEmpty") ? 1 : 0;
}

}  // namespace

// size([(a)-->(b) WHERE p | x]) is COUNT { (a)-->(b) WHERE p }: no list is made.
Expr* PlanBuilder::size_as_count(Expr* e) {
  const bool size = draft_.uses(Optimisation::kSubqueries) && e->kind == ExprKind::kFunction && e->function &&
                    e->function->name == "size" && e->children.size() == 1;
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
  const std::optional<Measure> measure =
      draft_.uses(Optimisation::kLateProjection) ? measure_of(e, draft_) : std::nullopt;
  if (!measure || !s.bound.contains(draft_.length_of(measure->of))) return nullptr;
  Expr* length = variable_of(draft_.length_of(measure->of), draft_.arena());
  length->name = to_text(*e);
  if (measure->plus == 0) return length;
  length->name = "length(" + draft_.plan().slots[static_cast<size_t>(measure->of)].name + ")";
  return make_expr(ExprKind::kAdd, {length, integer_literal(measure->plus, draft_.arena())}, draft_.arena());
}

Expr* PlanBuilder::count_as_exists(Expr* e, bool* negated) {
  if (!draft_.uses(Optimisation::kSubqueries) || e->children.size() != 2 || !e->children[1] ||
      e->children[1]->kind != ExprKind::kLiteral || e->children[1]->literal.type() != graph::ValueType::kInteger)
    return nullptr;
  const int64_t n = e->children[1]->literal.as_integer();
  const bool some = (e->kind == ExprKind::kGreater && n == 0) || (e->kind == ExprKind::kGreaterEqual && n == 1) ||
                    (e->kind == ExprKind::kNotEqual && n == 0);
  const bool none = (e->kind == ExprKind::kEqual && n == 0) || (e->kind == ExprKind::kLess && n == 1) ||
                    (e->kind == ExprKind::kLessEqual && n == 0);
  const Expr* count = some || none ? size_as_count(e->children[0]) : nullptr;
  if (!count || count->kind != ExprKind::kCountSubquery || count->plan || has_volatile_call(count)) return nullptr;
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
  if (const int64_t most = items_read(*e);
      most > 0 && draft_.uses(Optimisation::kLateProjection) && !has_volatile_call(e))
    lower_subquery(e->children[0], s, integer_literal(most, draft_.arena()));
  // A local variable is visible only after its list. But since no two variables share a slot, all children may see it.
  const SlotSet saved = locals_;
  if (e->kind != ExprKind::kVariable && e->slot != kNoSlot) locals_.insert(e->slot);
  if (e->slot2 != kNoSlot) locals_.insert(e->slot2);
  for (Expr*& child : e->children) child = lower(child, s);
  lower_labels(e->labels, s);
  locals_ = saved;
  return draft_.uses(Optimisation::kConstantFolding) ? fold_top(e, draft_.arena()) : e;
}

PlanStream PlanBuilder::pattern_of(const Expr& e, Expr* where, const PlanStream& outer) {
  PlanStream s = match_.pattern_stream({e.pattern}, where, outer, true);
  defer_errors(&s.top, nullptr, &draft_);
  return s;
}

void PlanBuilder::lower_subquery(Expr* e, const PlanStream& s, Expr* most) {
  SlotSet scope = s.bound;
  scope.insert(locals_.begin(), locals_.end());
  const SlotSet needed = slots_of(e, scope);
  e->arguments.assign(needed.begin(), needed.end());
  PlanStream outer;
  outer.bound = needed;
  outer.runs = s.runs * s.rows;
  outer.outer = s.top;
  const SlotSet saved = std::exchange(locals_, SlotSet{});

  const bool few = std::exchange(few_rows_wanted_, wants_one_row(*e));
  const double page_rows = std::exchange(page_rows_, 0);
  const bool returned_rows = std::exchange(returns_rows_, e->kind == ExprKind::kCollectSubquery);
  draft_.begin_subplan();
  PlanStream inner;
  const auto limit_rows = [&] {
    if (most == nullptr) return;
    auto* limit = draft_.node<PlanLimit>(PlanOp::kLimit);
    limit->count = most;
    draft_.push(&inner, limit, std::min(inner.rows, static_cast<double>(most->literal.as_integer())));
  };
  switch (e->kind) {
    case ExprKind::kPatternExpression: inner = pattern_of(*e, nullptr, outer); break;
    case ExprKind::kPatternComprehension: {
      inner = pattern_of(*e, e->children[0], outer);
      limit_rows();
      PlanProjection* projection = draft_.node<PlanProjection>();
      projection->items.push_back({e->slot, lower(e->children[1], inner)});
      inner.bound.insert(e->slot);
      draft_.push(&inner, projection, inner.rows);
      break;
    }
    case ExprKind::kShortestPath:
      inner = pattern_of(*e, nullptr, outer);
      e->slot = e->pattern->slot;
      break;
    default:
      if (e->pattern) {
        inner = pattern_of(*e, e->children[0], outer);
        break;
      }
      inner = query(*e->query, outer, needed);
      limit_rows();
      if (e->kind == ExprKind::kCollectSubquery) e->slot = e->query->slots[0];
      break;
  }
  locals_ = saved;
  few_rows_wanted_ = few;
  page_rows_ = page_rows;
  returns_rows_ = returned_rows;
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

// If the predicate only demands that some patterns exist and others (true) do not, adds them to *out. Not if one may
// fail: only a filter can hold an error back.
bool add_pattern_tests(Expr* e, bool negated, PlanDraft& draft, std::vector<std::pair<Expr*, bool>>* out) {
  for (; e->kind == ExprKind::kNot; e = e->children[0]) negated = !negated;
  if (is_one_of(e, {ExprKind::kPatternExpression, ExprKind::kExists})) {
    if (may_fail(*e, draft.plan().slots)) return false;
    out->emplace_back(e, negated);
    return true;
  }
  if (e->kind != (negated ? ExprKind::kOr : ExprKind::kAnd) || !draft.uses(Optimisation::kSubqueries)) return false;
  const size_t before = out->size();
  if (std::ranges::all_of(e->children, [&](Expr* part) { return add_pattern_tests(part, negated, draft, out); }))
    return true;
  out->resize(before);
  return false;
}

}  // namespace

void PlanBuilder::where(Expr* predicate, PlanStream* s) {
  std::vector<Expr*> conjuncts;
  split_conjunction(predicate, &conjuncts);
  const PlanNode* input = s->top;
  filter(std::move(conjuncts), s);
  defer_errors(&s->top, input, &draft_);
}

// Volatile predicates come last and as written, so that every plan calls them for the same rows.
void PlanBuilder::filter(std::vector<Expr*> predicates, PlanStream* s) {
  std::vector<Expr*> plain, last;
  std::vector<std::pair<Expr*, bool>> semi;  // EXISTS and patterns as SemiApply; true: NOT
  for (Expr* written : predicates) {
    Expr* e = lower(written, *s);
    if (e->kind == ExprKind::kLiteral && graph::identical(e->literal, graph::Value::boolean(true))) continue;
    if (!is_deterministic(*e)) last.push_back(e);
    else if (!add_pattern_tests(e, false, draft_, &semi)) plain.push_back(e);
  }
  if (draft_.uses(Optimisation::kPredicateOrder)) std::ranges::stable_sort(plain, {}, predicate_cost);
  if (!semi.empty()) push_filter(std::exchange(plain, {}), s);
  for (const auto& [e, negated] : semi) semi_apply(*e, negated, s);
  plain.insert(plain.end(), last.begin(), last.end());
  push_filter(std::move(plain), s);
}

void PlanBuilder::push_filter(std::vector<Expr*> lowered, PlanStream* s) {
  if (lowered.empty()) return;
  PlanFilter* filter = draft_.node<PlanFilter>();
  const double rows = s->rows * estimates_.selectivity(lowered);
  filter->predicates = std::move(lowered);
  draft_.push(s, filter, rows);
}

void PlanBuilder::semi_apply(const Expr& exists, bool negated, PlanStream* s) {
  PlanApply* apply = draft_.node<PlanApply>(negated ? PlanOp::kAntiSemiApply : PlanOp::kSemiApply);
  apply->left = draft_.leaf_or_top(s);
  apply->right = exists.plan;
  if (!few_rows_wanted_) match_.offer_semi_join(exists, *s, apply);
  // As if matches fell on rows at random. They seldom do, so neither answer is taken to be certain
  const double some = std::clamp(1 - std::exp(-exists.plan->estimated_rows), 0.001, 0.9);
  draft_.place(s, apply, s->rows * (negated ? 1 - some : some));
}

}  // namespace graft::cypher
