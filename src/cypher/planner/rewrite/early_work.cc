#include <algorithm>
#include <cmath>

#include "cypher/plan/determinism.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {

// Rewrites that drop or count rows at the operator which makes them, instead of passing them up the plan.

namespace {

constexpr double kManyRows = 1000;

// Whether the search repeats one step without conditions, and only its end and its length are among the slots.
bool is_plain_repetition(const PlanPathSearch& search, const SlotSet& slots) {
  const SearchPattern& pattern = search.pattern;
  const PathSegment& segment = pattern.segments[0];
  const auto is_wanted_result = [&](Slot slot) {
    return slot != search.from && slot != search.to && slot != segment.length && slots.contains(slot);
  };
  return (search.spelling == PlanPathSearch::kVariableLength || search.spelling == PlanPathSearch::kQuantified) &&
         !search.to_is_bound && pattern.trail && !pattern.acyclic && pattern.segments.size() == 1 &&
         segment.steps.size() == 1 && !segment.single && !segment.nested && segment.limits.empty() &&
         pattern.conditions().size() == pattern.junctions.back().conditions.size() &&
         std::ranges::none_of(pattern.variables(), is_wanted_result);
}

// The variable, if the expression is a variable or a property of an entity. Evaluating such a key never fails.
Slot variable_of_key(const Expr* key, const Plan& plan) {
  if (key->kind == ExprKind::kVariable) return key->slot;
  if (key->kind != ExprKind::kProperty || key->children[0]->kind != ExprKind::kVariable) return kNoSlot;
  const SlotKind kind = plan.slots[static_cast<size_t>(key->children[0]->slot)].kind;
  return kind == SlotKind::kNode || kind == SlotKind::kRelationship ? key->children[0]->slot : kNoSlot;
}

}  // namespace

// Looking an entity up costs a fraction of reading and hashing its keys, and is wasted unless the entity comes again.
void PlanRewriter::group_by_entity(PlanAggregation* aggregation) {
  constexpr double kRowsPerEntity = 4;
  SlotSet reads;
  for (const SlotExpr& key : aggregation->grouping) {
    if (!is_deterministic(*key.expression)) return;
    add_reads(key.expression, &reads);
  }
  if (reads.size() != 1 || !draft_.uses(Optimisation::kLateProjection)) return;
  const SlotKind kind = draft_.plan().slots[static_cast<size_t>(*reads.begin())].kind;
  const PlanNode& input = *aggregation->left;
  const bool repeats = input.estimated_rows >= kRowsPerEntity * estimates_.distinct_rows(input, reads);
  if (repeats && (kind == SlotKind::kNode || kind == SlotKind::kRelationship)) aggregation->entity = *reads.begin();
}

// A filter, an expansion or DISTINCT between ORDER BY and LIMIT rules out a Top, but the first rows often suffice.
void PlanRewriter::sort_on_demand(const PlanNode& limit) {
  PlanNode* n = limit.left;
  while (n != nullptr && n->op != PlanOp::kLimit && !has_trait(*n, OperatorTraits::kDrains)) n = n->left;
  if (n != nullptr && n->op == PlanOp::kSort && draft_.uses(Optimisation::kTopRows)) n->as<PlanSort>().on_demand = true;
}

// Below a DISTINCT, a method that sorts its matches drops the duplicates first, as it would without the Fallback.
void PlanRewriter::sort_distinct_rows(PlanNode* fallback, const Demand& demand) {
  if (demand.every_row || demand.count != nullptr || !demand.least.empty()) return;
  for (PlanNode* side : {fallback->left.get(), fallback->right.get()}) {
    if (side->op != PlanOp::kSort) continue;
    PlanLink* matches = side->left->op == PlanOp::kProjection ? &side->left->left : &side->left;
    if ((*matches)->left == nullptr || (*matches)->op == PlanOp::kDistinct) continue;
    SlotSet keys = demand.observed;
    add_reads(*side, &keys);
    auto* distinct = draft_.node<PlanDistinct>();
    for (const Slot slot : fallback->as<PlanFallback>().slots) {
      if (keys.contains(slot)) distinct->grouping.push_back({slot, variable_of(slot, draft_.arena())});
    }
    draft_.replace(matches, distinct, *matches, (*matches)->available, (*matches)->estimated_rows);
  }
}

// A filtered expansion whose results are not read only tests its input rows. As a subquery, the test ends at its first
// match, and can be cached.
void PlanRewriter::test_existence(PlanLink* link, const SlotSet& needed, const Demand& demand) {
  constexpr double kManyNeighbours = 64;
  PlanNode* const filter = *link;
  if (!estimates_.fixed_graph() || demand.every_row || demand.count != nullptr || filter->op != PlanOp::kFilter ||
      filter->left->op != PlanOp::kExpandAll)
    return;
  auto* const expand = &filter->left->as<PlanExpand>();
  PlanNode* const input = expand->left;
  if (needed.contains(expand->to) || needed.contains(expand->relationship) || input->op == PlanOp::kArgument ||
      recheck_of(*filter) != nullptr || !has_deterministic_expressions(*filter))
    return;

  const double rows = std::max(1.0, input->estimated_rows);
  if (!draft_.chooses(Optimisation::kEarlyDistinct, expand->estimated_rows > kManyNeighbours * rows)) return;
  draft_.replace(link, draft_.node<PlanApply>(PlanOp::kSemiApply), input, filter->available,
                 std::min(rows, filter->estimated_rows));
  (*link)->right = filter;
  draft_.replace(&expand->left, draft_.node<PlanArgument>(), nullptr, input->available, 1);
  expand->estimated_rows /= rows;
  filter->estimated_rows /= rows;
}

void PlanRewriter::skip_duplicates(PlanExpand* expand, const Demand& demand) {
  if (!estimates_.fixed_graph() || demand.every_row || demand.count != nullptr) return;
  const auto is_observed = [&](Slot slot) { return demand.observed.contains(slot) || demand.least.contains(slot); };
  if (is_observed(expand->relationship)) return;
  SlotSet within;
  std::ranges::copy_if(expand->left->available, std::inserter(within, within.end()), is_observed);
  const double groups = estimates_.distinct_rows(*expand->left, within);
  const double neighbours = estimates_.nodes_with(estimates_.labels_of(expand->to));
  const double rows = expand->estimated_rows;
  expand->distinct =
      draft_.chooses(Optimisation::kEarlyDistinct,
                     rows > kManyRows && 2 * groups < expand->left->estimated_rows && 20 * rows > groups * neighbours);
  expand->distinct_within.assign(within.begin(), within.end());
}

// Turns a path of a fixed length into single expansions, which a multiway join can count without listing them.
void PlanRewriter::unroll_path(PlanLink* link, const SlotSet& reads) {
  constexpr uint64_t kMaxUnrolledSteps = 6;
  const auto& search = (*link)->as<PlanPathSearch>();
  const PathSegment& segment = search.pattern.segments[0];
  const uint64_t steps = segment.rounds.min;
  if (!estimates_.fixed_graph() || !draft_.uses(Optimisation::kBatchedPaths) || !is_plain_repetition(search, reads) ||
      search.has_folds() || reads.contains(segment.length) || !segment.has_fixed_length() || steps == 0 ||
      steps > kMaxUnrolledSteps)
    return;
  PlanStream s{search.left,
               {search.left->available.begin(), search.left->available.end()},
               std::max(1.0, search.left->estimated_rows)};
  const double degree = std::pow(search.estimated_rows / s.rows, 1 / static_cast<double>(steps));
  std::vector<Slot> walked = search.unique_with;
  Slot node = search.from;
  for (uint64_t i = 1; i <= steps; ++i) {
    auto* expand = draft_.node<PlanExpand>(PlanOp::kExpandAll);
    expand->from = node;
    expand->to = node = i == steps ? search.to : draft_.new_slot(SlotKind::kNode);
    expand->direction = segment.steps[0].direction;
    expand->types = segment.steps[0].types;
    expand->unique_with = walked;
    expand->relationship = walked.emplace_back(draft_.new_slot(SlotKind::kRelationship));
    s.bound.insert({expand->to, expand->relationship});
    draft_.push(&s, expand, s.rows * degree);
  }
  auto* filter = draft_.node<PlanFilter>();
  filter->predicates = search.pattern.junctions.back().conditions;
  if (!filter->predicates.empty()) draft_.push(&s, filter, s.rows);
  *link = s.top;
}

// A search that has been pruned to the shortest paths may list all paths too, since the operators above ignore the
// surplus.
void PlanRewriter::batch_paths(PlanPathSearch* search) {
  search->in_batches = estimates_.fixed_graph() && draft_.uses(Optimisation::kBatchedPaths) &&
                       !search->selection.one_end &&
                       is_plain_repetition(*search, {search->available.begin(), search->available.end()});
}

void PlanRewriter::pass_bound_down(PlanSort* top) {
  if (!draft_.chooses(Optimisation::kTopBound, top->left->estimated_rows > kManyRows + 4 * top->estimated_rows)) return;
  Expr* key = variable_of(top->keys[0].slot, draft_.arena());
  Expr* chosen_key = nullptr;
  PlanLink* chosen = nullptr;
  for (PlanNode* n = top->left; has_trait(*n, OperatorTraits::kPerRow) && has_deterministic_expressions(*n) &&
                                (n->right == nullptr || is_deterministic(*n->right));
       n = n->left) {
    bool saves_work = n->op != PlanOp::kFilter;  // a filter is about as cheap as the bound, and may drop more rows
    if (n->op == PlanOp::kProjection && key->kind == ExprKind::kVariable) {
      const std::vector<SlotExpr>& items = n->as<PlanProjection>().items;
      const auto item = std::ranges::find(items, key->slot, &SlotExpr::slot);
      if (item != items.end()) key = item->expression;
      saves_work = item == items.end() || items.size() > 1;
    }
    if (std::ranges::count(n->left->available, variable_of_key(key, draft_.plan())) == 0) break;
    if (!saves_work) continue;
    chosen = &n->left;
    chosen_key = key;
  }
  if (chosen == nullptr) return;
  auto* bound = draft_.node<PlanTopBound>();
  bound->top = top;
  bound->key = chosen_key;
  top->shares_bound = true;
  draft_.replace(chosen, bound, *chosen, (*chosen)->available, (*chosen)->estimated_rows);
  // The first batch passes. After that, the chance of a row to be among the best so far falls steadily.
  const double rows = std::max(1.0, top->left->estimated_rows);
  const double share = std::min(1.0, (kManyRows + top->estimated_rows * std::log(rows)) / rows);
  for (PlanNode* n = top->left; n != bound->left; n = n->left) n->estimated_rows *= share;
}

}  // namespace graft::cypher
