#include "cypher/planner/rewrite/summary_builder.h"

#include <algorithm>
#include <cmath>

#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/rewrite/fold_shape.h"

namespace graft::cypher {

using graph::Value;

namespace {

// Whether the expression never falls when its first operand rises.
bool rises_with_first_operand(const Expr* e) {
  using enum ExprKind;
  const auto is_number = [](const Expr* part) { return part->kind == kLiteral && part->literal.is_number(); };
  if (e->kind == kFunction) {
    return (e->function == builtin_function("round") || e->function == builtin_function("toFloat")) &&
           std::all_of(e->children.begin() + 1, e->children.end(), is_number);
  }
  if (!is_one_of(e, {kAdd, kSubtract, kMultiply, kDivide}) || !is_number(e->children[1])) return false;
  // Only an integer is rounded down by an integer divisor: 7 / 2 is less than 6.5 / 2.
  if (e->kind == kDivide && e->children[1]->literal.type() == graph::ValueType::kInteger) return false;
  const double number = e->children[1]->literal.as_number();
  return std::isfinite(number) && (is_one_of(e, {kAdd, kSubtract}) || number > 0);
}

// Whether a sum would become better with each step, so that its best value is that of a longest path.
bool prefers_long_paths(const PathFold& fold) {
  return fold.shape.computes && (fold.order == Preference::kLess ? fold.shape.falls : fold.shape.rises);
}

}  // namespace

SummaryBuilder::SummaryBuilder(PlanPathSearch* search, const SearchPattern& pattern, PlanDraft* draft)
    : search_(*search), draft_(*draft), arena_(draft->arena()), lists_(*search, pattern, draft), maker_(lists_, draft) {
  summary_.backward = &pattern == &search->backward;
  summary_.observes_end = false;
}

Slot SummaryBuilder::new_result() { return new_slots_.emplace_back(draft_.new_slot(SlotKind::kValue)); }

Expr* SummaryBuilder::unless_summarised(Expr* original, Expr* summarised) {
  if (summary_.summarised == kNoSlot) summary_.summarised = new_result();
  Expr* e = make_expr(ExprKind::kCase, {variable_of(summary_.summarised, arena_), summarised, original}, arena_);
  e->has_default = true;
  e->position = original->position;
  e->name = "summarised";  // EXPLAIN shows only the default of a CASE that has a name
  return e;
}

// ---- Values that tell classes apart -------------------------------------------------------------------------------

void SummaryBuilder::read(Slot slot) {
  summary_.observes_end |= slot == search_.to;
  if (!lists_.depends_on_path(slot) || !read_.insert(slot).second) return;
  if (Expr* definition = lists_.definition(slot)) replace(items_.at(slot), read(definition));
  else read_pattern_variable(slot);
}

void SummaryBuilder::read_pattern_variable(Slot slot) {
  const SearchPattern& pattern = lists_.pattern();
  for (size_t i = 0; i < pattern.segments.size(); ++i) {
    const bool is_relationship = pattern.segments[i].single && pattern.segments[i].relationships == slot;
    if (!is_relationship && pattern.junctions[i + 1].node != slot) continue;
    summary_.positions.push_back({is_relationship ? PathPosition::kRelationship : PathPosition::kJunction, i, slot});
    return;
  }
  std::optional<PathFold> length = maker_.fold_of(variable_of(slot, arena_));
  is_possible_ &= length.has_value();
  if (length) summary_.folds.emplace_back(*std::move(length)).result = slot;
}

// Returns the expression to evaluate instead.
Expr* SummaryBuilder::read(Expr* e) {
  const auto restated = [&](Expr* part) -> Expr* {
    if (!is_possible_) return part;
    if (part->kind == ExprKind::kVariable || part->plan != nullptr || !has_static_names(part->labels) ||
        !lists_.depends_on_path(part)) {
      SlotSet slots;
      add_reads(part, &slots);
      for (const Slot slot : slots) read(slot);
      return part;
    }
    if (part->kind == ExprKind::kSingle) return unless_summarised(part, read(as_counts(part)));
    std::optional<PathFold> fold = maker_.fold_of(part);
    if (!fold) return nullptr;
    is_possible_ &= !fold->mirrored || fold->shape.commutes;
    const Slot result = summary_.folds.emplace_back(*std::move(fold)).result = new_result();
    return unless_summarised(part, variable_of(result, arena_));
  };
  return substitute(e, restated, arena_);
}

// single() in terms of a count and of any().
Expr* SummaryBuilder::as_counts(const Expr* single) {
  using enum ExprKind;
  Expr* passing = arena_->make<Expr>(*single);
  passing->kind = kListComprehension;
  passing->children.push_back(nullptr);
  Expr* unknown = arena_->make<Expr>(*single);
  unknown->kind = kAny;
  unknown->children[1] = make_expr(kIsNull, {single->children[1]}, arena_);
  const auto count_is = [&](ExprKind comparison) {
    return make_expr(comparison, {call_of("size", passing, arena_), integer_literal(1, arena_)}, arena_);
  };
  Expr* e = make_expr(kCase,
                      {count_is(kGreater), literal_of(Value::boolean(false), arena_), unknown, literal_of({}, arena_),
                       count_is(kEqual)},
                      arena_);
  e->has_default = true;
  return e;
}

// ---- Operators on the way -----------------------------------------------------------------------------------------

void SummaryBuilder::pass(PlanNode* n) {
  if (n->op == PlanOp::kProjection) {
    auto* projection = &n->as<PlanProjection>();
    for (SlotExpr& item : projection->items) {
      if (!lists_.depends_on_path(item.expression)) {
        if (!projection->of_paths) read(item.expression);
      } else if (!lists_.depends_on_path(item.slot)) {
        lists_.define(item.slot, item.expression);
        items_.emplace(item.slot, &item.expression);
        if (!projection->of_paths) fallible_items_.push_back(&item.expression);
      }
    }
  } else if (n->op == PlanOp::kFilter) {
    for (Expr*& predicate : n->as<PlanFilter>().predicates) filter(&predicate);
  } else if (n->op == PlanOp::kUnwind) {
    unwind(&n->as<PlanUnwind>().list);
  } else {
    SlotSet slots;
    add_reads(*n, &slots);
    add_reads_of_tree(n->right, &slots);
    for (const Slot slot : slots) read(slot);
  }
}

void SummaryBuilder::filter(Expr** predicate) {
  const bool depends_on_path = lists_.depends_on_path(*predicate);
  is_possible_ &= !depends_on_path || (!(*predicate)->defers_errors && (*predicate)->kind != ExprKind::kRecheck);
  const std::vector<PathFold> tests = depends_on_path ? maker_.tests_of(*predicate) : std::vector<PathFold>();
  tests_.append_range(tests);
  summary_.folds.append_range(tests);
  replace(predicate,
          tests.empty() ? read(*predicate) : unless_summarised(*predicate, literal_of(Value::boolean(true), arena_)));
}

void SummaryBuilder::unwind(Expr** list) {
  const Slot element = lists_.depends_on_path(*list) ? new_result() : kNoSlot;
  const std::optional<PathList> found = element != kNoSlot ? lists_.list_of(*list, element) : std::nullopt;
  if (!found) return replace(list, read(*list));
  summary_.positions.push_back({PathPosition::kElements, 0, element, found->elements});
  Expr* items = found->item;  // UNWIND takes a node or relationship for a list of one
  if (found->filter != nullptr || items->kind != ExprKind::kVariable || items->slot != element)
    items = make_expr(ExprKind::kList, {items}, arena_);
  if (found->filter != nullptr) items = make_expr(ExprKind::kCase, {found->filter, items}, arena_);
  replace(list, unless_summarised(*list, items));
}

// ---- Measures -----------------------------------------------------------------------------------------------------

Expr* SummaryBuilder::add_measure(PathFold fold, PathMeasure measure) {
  measure.fold = summary_.folds.size();
  measure.slot = new_result();
  summary_.folds.push_back(std::move(fold));
  summary_.measures.push_back(measure);
  return variable_of(measure.slot, arena_);
}

// Returns the value of `e` for the best path of a class, or null if a better prefix may lead to a worse value.
Expr* SummaryBuilder::best_of(Expr* e, PathMeasure::Kind kind, bool nulls_lose, bool is_operand) {
  e = lists_.resolve(e);
  std::optional<PathFold> fold = maker_.fold_of(e);
  if (!fold) {
    Expr* best = rises_with_first_operand(e) ? best_of(e->children[0], kind, nulls_lose, true) : nullptr;
    if (best == nullptr) return nullptr;
    Expr* copy = arena_->make<Expr>(*e);
    copy->children[0] = best;
    copy->shared_with = nullptr;
    return copy;
  }
  fold->order = kind == PathMeasure::kLeast ? Preference::kLess : Preference::kGreater;
  const bool forgets = fold->step->kind == ExprKind::kVariable && fold->step->slot != fold->accumulator;
  if (common_preference(fold->shape.keeps, fold->order) == Preference::kNone ||
      (fold->mirrored && !fold->shape.commutes) || (forgets && !nulls_lose) || (is_operand && !fold->shape.computes))
    return nullptr;
  fold->null_is_worst = nulls_lose && (fold->shape.keeps_null || forgets);
  measures_only_least_length_ &= kind == PathMeasure::kLeast && lists_.count_of(e).has_value();
  return add_measure(*std::move(fold), {kind});
}

// Returns the sum of `e` over the paths of a class, or null if the sum does not distribute over the fold's steps.
Expr* SummaryBuilder::total_of(Expr* e) {
  e = lists_.resolve(e);
  Expr* factor = nullptr;
  if (e->kind == ExprKind::kMultiply) {
    const bool on_left = lists_.depends_on_path(e->children[0]);
    factor = e->children[on_left ? 1 : 0];
    e = e->children[on_left ? 0 : 1];
    if (!lists_.reads_only(factor, {search_.to})) return nullptr;
  }
  std::optional<PathFold> fold = maker_.fold_of(e);
  if (!fold || !(fold->shape.adds || fold->shape.multiplies)) return nullptr;
  if (factor != nullptr) read(factor);
  return add_measure(*std::move(fold), {.kind = PathMeasure::kTotal, .factor = factor});
}

// ---- Consumers ----------------------------------------------------------------------------------------------------

void SummaryBuilder::aggregate(Expr** place) {
  using enum AggregateKind;
  const Expr* call = *place;
  if (call->kind == ExprKind::kCountStar) return consume_count();
  const AggregateKind kind = call->function != nullptr ? call->function->aggregate : kObject;
  const bool is_extreme = kind == kMin || kind == kMax, counts = !is_extreme && !call->distinct;
  is_possible_ &= !counts || kind == kCount || kind == kSum || kind == kAverage;
  if (!is_possible_) return;
  Expr* argument = call->children[0];
  Expr* summarised = nullptr;
  if (is_extreme) {
    summarised = best_of(argument, kind == kMin ? PathMeasure::kLeast : PathMeasure::kGreatest, true);
  } else if (counts && kind != kCount) {
    summarised = total_of(argument);
  } else if (counts && (lists_.resolve(argument)->kind == ExprKind::kPath || lists_.list_of(argument, kNoSlot))) {
    summarised = literal_of(Value::boolean(true), arena_);
  }
  summary_.wants_counts |= counts && (kind != kSum || summarised == nullptr);
  Expr* copy = arena_->make<Expr>(*call);
  for (Expr*& child : copy->children)
    child = summarised != nullptr ? unless_summarised(child, summarised) : read(child);
  replace(place, copy);
}

void SummaryBuilder::consume(PlanAggregation* aggregation) {
  aggregation_ = aggregation;
  is_possible_ &= aggregation->weight == kNoSlot;
  for (SlotExpr& key : aggregation->grouping) replace(&key.expression, read(key.expression));
  for (SlotExpr& item : aggregation->aggregations) aggregate(&item.expression);
}

void SummaryBuilder::consume(PlanDistinct* distinct) {
  for (SlotExpr& key : distinct->grouping) replace(&key.expression, read(key.expression));
}

void SummaryBuilder::consume_first(const PlanSort& top, const SlotSet& needed) {
  SlotSet keys;
  for (const SortKey& key : top.keys) {
    keys.insert(key.slot);
    Expr* value = summary_.measures.empty() && !read_.contains(key.slot) ? lists_.definition(key.slot) : nullptr;
    const PathMeasure::Kind kind = key.descending ? PathMeasure::kGreatest : PathMeasure::kLeast;
    Expr* best = value != nullptr ? best_of(value, kind, !key.descending) : nullptr;
    if (best == nullptr) read(key.slot);
    else replace(items_.at(key.slot), unless_summarised(value, best));
  }
  keep_witness_for(needed, keys);
}

void SummaryBuilder::consume_distinct(const SlotSet& observed, const SlotSet& needed) {
  for (const Slot slot : observed) read(slot);
  keep_witness_for(needed, observed);
}

void SummaryBuilder::keep_witness_for(const SlotSet& needed, const SlotSet& known) {
  summary_.observes_end |= needed.contains(search_.to);
  summary_.wants_witness =
      std::ranges::any_of(needed, [&](Slot slot) { return lists_.depends_on_path(slot) && !known.contains(slot); });
}

void SummaryBuilder::select_shortest() {
  const SearchPattern& pattern = lists_.pattern();
  summary_.selects = summary_.wants_witness = summary_.observes_end = true;
  for (Expr* condition : pattern.path_conditions) {
    const std::vector<PathFold> tests = maker_.tests_of(condition);
    is_possible_ &= !tests.empty();
    tests_.append_range(tests);
  }
  summary_.folds = tests_;
  PathFold length = maker_.length_of(lists_.elements_of(0, pattern.segments.size(), PathElements::kRelationship));
  length.order = Preference::kLess;
  add_measure(std::move(length), {PathMeasure::kLeast});
}

// ---- The result ---------------------------------------------------------------------------------------------------

bool SummaryBuilder::is_weighted() const {
  return summary_.wants_counts || std::ranges::contains(summary_.measures, PathMeasure::kTotal, &PathMeasure::kind);
}

// The breadth-first search finds ends and their distances on every graph, also before single steps (path_demand.cc).
bool SummaryBuilder::has_better_method() const {
  if (is_weighted() || summary_.folds.size() > summary_.measures.size() || !measures_only_least_length_) return false;
  return std::ranges::all_of(summary_.positions, [&](const PathPosition& position) {
    const auto behind = std::span(lists_.pattern().segments).subspan(position.segment + 1);
    return position.kind != PathPosition::kElements && std::ranges::all_of(behind, &PathSegment::single);
  });
}

// Counts, measures and witnesses belong to whole classes, so then a position has to be a part of the state.
void SummaryBuilder::place_positions() {
  std::vector<PathPosition>& positions = summary_.positions;
  const bool unwinds = std::ranges::contains(positions, PathPosition::kElements, &PathPosition::kind);
  std::ranges::sort(positions, {}, [](const PathPosition& p) { return std::pair(p.segment, p.kind); });
  is_possible_ &= !unwinds || positions.size() == 1;
  if (!summary_.wants_counts && summary_.measures.empty() && !summary_.wants_witness) return;
  is_possible_ &= !unwinds;
  for (const PathPosition& position : std::exchange(positions, {})) {
    const bool is_node = position.kind == PathPosition::kJunction;
    PathElements elements = is_node
                                ? lists_.elements_of(0, position.segment, PathElements::kTo)
                                : lists_.elements_of(position.segment, position.segment, PathElements::kRelationship);
    elements.with_origin = is_node;
    summary_.folds.emplace_back(maker_.last_of(elements)).result = position.slot;
  }
}

void SummaryBuilder::choose_mechanisms() {
  const SearchPattern& pattern = lists_.pattern();
  summary_.tries_best_first = !is_weighted() && summary_.positions.empty() && summary_.measures.size() <= 1 &&
                              std::ranges::none_of(summary_.folds, [](const PathFold& fold) {
                                return fold.order == Preference::kNone ? fold.shape.computes : prefers_long_paths(fold);
                              });
  // Without a direction or an order, each relationship lies on a cycle of walks.
  const bool may_turn_back = std::ranges::any_of(pattern.segments, [](const PathSegment& segment) {
    return !segment.single && std::ranges::contains(segment.steps, graph::Direction::kBoth, &PathStep::direction);
  });
  // A count has to decide early, at any cost. Within a bound, a listing from both ends may read far less of the graph.
  const bool meets_in_middle = is_weighted() && search_.to_is_bound && pattern.max_length() != kUnbounded;
  summary_.tries_state_graph = !summary_.selects && !meets_in_middle &&
                               pattern.max_length() > search_.budgets.short_length &&
                               (!may_turn_back || std::ranges::any_of(summary_.folds, &PathFold::prunes));
}

const PathSummary* SummaryBuilder::finish() {
  const SearchPattern& pattern = lists_.pattern();
  const bool has_other_conditions = (!summary_.selects && !pattern.path_conditions.empty()) ||
                                    std::ranges::any_of(pattern.segments, [](const PathSegment& segment) {
                                      return !segment.round_conditions.empty() || !segment.late_conditions.empty();
                                    });
  if (!is_possible_ || has_other_conditions || !pattern.trail || has_better_method()) return nullptr;
  place_positions();
  choose_mechanisms();
  if (!is_possible_ || !(summary_.tries_best_first || summary_.tries_state_graph)) return nullptr;
  if (summary_.wants_witness) {
    new_slots_.clear();
    summary_.summarised = kNoSlot;
    return arena_->make<PathSummary>(std::move(summary_));
  }
  for (Expr** item : fallible_items_) {
    if (!replacements_.contains(item)) replace(item, unless_summarised(*item, literal_of({}, arena_)));
  }
  for (const auto& [place, by] : replacements_) *place = by;
  if (is_weighted()) summary_.weight = new_result();
  if (aggregation_ != nullptr) aggregation_->weight = summary_.weight;
  return arena_->make<PathSummary>(std::move(summary_));
}

}  // namespace graft::cypher
