#include "cypher/planner/rewrite/path_folds.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/element_predicate.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/rewrite/fold_shape.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {

using graph::Value;

namespace {

// Whether a better accumulator can stand for a worse one in all of the fold's tests.
void order_by_tests(PathFold* fold) {
  Preference order = fold->shape.keeps;
  if (fold->guard != nullptr) order = common_preference(order, preference_of_test(*fold, fold->guard));
  for (const std::vector<Expr*>* tests : {&fold->step_tests, &fold->final_tests}) {
    for (const Expr* test : *tests) order = common_preference(order, preference_of_test(*fold, test));
  }
  if (order == Preference::kEither) order = fold->shape.falls ? Preference::kGreater : Preference::kLess;
  fold->order = order;
  fold->null_is_worst = fold->shape.keeps_null || fold->guard != nullptr;
}

PathFold certain(std::optional<PathFold> fold) {
  GRAFT_CHECK(fold.has_value());
  return std::move(fold).value_or(PathFold());
}

// The constant in `variable`, `variable + 1` or the like.
std::optional<int64_t> offset_from(const Expr* e, Slot variable) {
  const auto is_variable = [&](const Expr* part) {
    return part->kind == ExprKind::kVariable && part->slot == variable;
  };
  if (is_variable(e)) return 0;
  if (e->kind == ExprKind::kAdd && is_variable(e->children[1])) return small_integer(e->children[0]);
  if (!is_one_of(e, {ExprKind::kAdd, ExprKind::kSubtract}) || !is_variable(e->children[0])) return std::nullopt;
  return small_integer(e->children[1]).transform([&](int64_t n) { return e->kind == ExprKind::kAdd ? n : -n; });
}

}  // namespace

// ---- The parts of a fold ------------------------------------------------------------------------------------------

PathFold FoldMaker::begin_fold() {
  if (element_ == kNoSlot) {
    element_ = draft_.new_slot(SlotKind::kValue);
    accumulator_ = draft_.new_slot(SlotKind::kValue);
  }
  return {.element = element_, .accumulator = accumulator_};
}

Expr* FoldMaker::accumulator_of(const PathFold& fold) const { return variable_of(fold.accumulator, arena_); }

// Makes an input of each outermost part that does not read the accumulator. Returns null if a part that does has
// variables of its own.
Expr* FoldMaker::with_inputs(PathFold* fold, Expr* e) {
  bool has_own_variables = false;
  const auto as_input = [&](Expr* part) -> Expr* {
    if (part->kind == ExprKind::kLiteral && part->literal.is_null()) return part;
    if (!slots_of(part, {fold->accumulator}).empty()) {
      has_own_variables |= part->kind != ExprKind::kVariable && part->slot != kNoSlot;
      return has_own_variables ? part : nullptr;
    }
    WorkMeter::steps(fold->inputs.size());
    const auto same = std::ranges::find_if(fold->inputs, [&](const FoldInput& input) {
      return part->kind != ExprKind::kLiteral && same_expression(input.value, part);
    });
    if (same != fold->inputs.end()) return variable_of(same->slot, arena_);
    return variable_of(fold->inputs.emplace_back(draft_.new_slot(SlotKind::kValue), part).slot, arena_);
  };
  if (!lists_.reads_only(e, {fold->element, fold->accumulator})) return nullptr;
  Expr* restated = substitute(e, as_input, arena_);
  return has_own_variables ? nullptr : restated;
}

std::optional<PathFold> FoldMaker::finish(PathFold fold, const PathList& list, Expr* initial, Expr* step) {
  if (list.filter != nullptr) {
    step = make_expr(ExprKind::kCase, {list.filter, step, accumulator_of(fold)}, arena_);
    step->has_default = true;
  }
  if (!lists_.reads_only(initial, {})) return std::nullopt;
  fold.elements = list.elements;
  fold.initial = initial;
  fold.step = with_inputs(&fold, step);
  if (fold.step == nullptr) return std::nullopt;
  find_shape(&fold);
  return fold;
}

// ---- Values -------------------------------------------------------------------------------------------------------

std::optional<PathFold> FoldMaker::fold_of(Expr* e) {
  using enum ExprKind;
  e = lists_.resolve(e);
  if (!lists_.depends_on_path(e)) return std::nullopt;
  std::optional<PathFold> fold;
  if (const std::optional<PathCount> count = lists_.count_of(e)) fold = fold_of_count(*count);
  else if (Expr* list = sole_argument(e, "size")) fold = fold_of_size(list);
  else if (e->kind == kReduce && e->children.size() == 3) fold = fold_of_reduce(e);
  else if (is_one_of(e, {kAll, kAny, kNone, kIn})) fold = fold_of_quantifier(e);
  else if (sole_argument(e, "coll.min") != nullptr) fold = fold_of_extreme(e, true);
  else if (sole_argument(e, "coll.max") != nullptr) fold = fold_of_extreme(e, false);
  return fold ? fold : fold_of_end_item(e);
}

PathFold FoldMaker::length_of(const PathElements& elements) { return fold_of_count(lists_.size_of(elements)); }

PathFold FoldMaker::fold_of_count(const PathCount& count) {
  const PathFold fold = begin_fold();
  PathList list;
  for (const bool counts : count.steps)
    list.elements.by_step.push_back(counts ? PathElements::kRelationship : PathElements::kNothing);
  return certain(finish(fold, list, integer_literal(count.plus, arena_),
                        make_expr(ExprKind::kAdd, {accumulator_of(fold), integer_literal(1, arena_)}, arena_)));
}

std::optional<PathFold> FoldMaker::fold_of_size(Expr* e) {
  const PathFold fold = begin_fold();
  const std::optional<PathList> list = lists_.list_of(e, fold.element);
  if (!list) return std::nullopt;
  return finish(fold, *list, integer_literal(0, arena_),
                make_expr(ExprKind::kAdd, {accumulator_of(fold), integer_literal(1, arena_)}, arena_));
}

// For allReduce(), the predicate becomes a step test.
std::optional<PathFold> FoldMaker::fold_of_reduce(Expr* e) {
  PathFold fold = begin_fold();
  const std::optional<PathList> list = lists_.list_of(e->children[1], fold.element);
  if (!list) return std::nullopt;
  const auto restated = [&](Expr* part) {
    return substitute(substitute(part, e->slot, accumulator_of(fold), arena_), e->slot2, list->item, arena_);
  };
  if (e->children.size() > 3) {
    Expr* test = list->reversed || list->filter != nullptr ? nullptr : with_inputs(&fold, restated(e->children[3]));
    if (test == nullptr) return std::nullopt;
    fold.step_tests.push_back(test);
  }
  fold.mirrored = list->reversed;
  return finish(fold, *list, e->children[0], restated(e->children[2]));
}

// The quantifiers have the three values of AND and OR.
std::optional<PathFold> FoldMaker::fold_of_quantifier(Expr* e) {
  using enum ExprKind;
  const PathFold fold = begin_fold();
  const std::optional<PathList> list = lists_.list_of(e->children[e->kind == kIn ? 1 : 0], fold.element);
  if (!list) return std::nullopt;
  Expr* test = e->kind == kIn ? make_expr(kEqual, {e->children[0], list->item}, arena_)
                              : substitute(e->children[1], e->slot, list->item, arena_);
  if (e->kind == kNone) test = make_expr(kNot, {test}, arena_);
  const bool needs_all = is_one_of(e, {kAll, kNone});
  return finish(fold, *list, literal_of(Value::boolean(needs_all), arena_),
                make_expr(needs_all ? kAnd : kOr, {accumulator_of(fold), test}, arena_));
}

// Before its first element, the least item is better than any for those who want it great.
std::optional<PathFold> FoldMaker::fold_of_extreme(Expr* e, bool least) {
  std::optional<PathFold> fold = begin_fold();
  const std::optional<PathList> list = lists_.list_of(e->children[0], fold->element);
  if (!list || list->filter != nullptr || list->reversed) return std::nullopt;
  Expr* step = arena_->make<Expr>(*e);
  step->children = {make_expr(ExprKind::kList, {accumulator_of(*fold), list->item}, arena_)};
  step->shared_with = nullptr;
  fold = finish(*fold, *list, literal_of({}, arena_), step);
  if (!fold) return std::nullopt;
  fold->opening = fold->step->children[0]->children[1];
  const bool always_opens = lists_.pattern().min_length() > 0 && lists_.pattern().segments.size() == 1;
  fold->shape = {.keeps = !always_opens ? Preference::kNone
                          : least       ? Preference::kGreater
                                        : Preference::kLess,
                 .rises = !least,
                 .falls = least,
                 .computes = false};
  return fold;
}

// The list, if the expression is its first or its last item. Else null.
Expr* FoldMaker::list_with_end_item(Expr* e, bool* is_last) const {
  *is_last = sole_argument(e, "last") != nullptr;
  if (*is_last || sole_argument(e, "head") != nullptr) return e->children[0];
  if (e->kind != ExprKind::kIndex) return nullptr;
  const std::optional<int64_t> index = small_integer(e->children[1]);
  *is_last = index != 0;
  if (index) return index == 0 || index == -1 ? e->children[0] : nullptr;
  const std::optional<PathList> list = lists_.list_of(e->children[0], kNoSlot);
  std::optional<PathCount> position = list ? lists_.count_of(e->children[1]) : std::nullopt;
  if (!list || !position) return nullptr;
  ++position->plus;
  return position == lists_.size_of(list->elements) ? e->children[0] : nullptr;
}

// The whole expression is evaluated for the item, since it usually has fewer values than the item has.
std::optional<PathFold> FoldMaker::fold_of_end_item(Expr* e) {
  std::optional<PathFold> fold = begin_fold();
  std::optional<PathList> found;
  bool comes_last = false;  // in the search
  const auto with_item = [&](bool is_empty) {
    const auto item = [&](Expr* part) -> Expr* {
      bool is_last = false;
      Expr* argument = list_with_end_item(lists_.resolve(part), &is_last);
      const std::optional<PathList> list = argument != nullptr ? lists_.list_of(argument, fold->element) : std::nullopt;
      if (!list || list->filter != nullptr) return nullptr;
      if (found && (found->elements != list->elements || comes_last != (is_last != list->reversed))) return nullptr;
      found = list;
      comes_last = is_last != list->reversed;
      return is_empty ? literal_of({}, arena_) : list->item;
    };
    return substitute(e, item, arena_);
  };
  Expr* value = with_item(false);
  if (!found) return std::nullopt;
  fold = finish(*fold, *found, with_item(true), value);
  if (!fold || comes_last) return fold;
  fold->opening = std::exchange(fold->step, accumulator_of(*fold));
  fold->shape = {.computes = false};
  return fold;
}

PathFold FoldMaker::last_of(const PathElements& elements) {
  const PathFold fold = begin_fold();
  return certain(finish(fold, {elements}, literal_of({}, arena_), variable_of(fold.element, arena_)));
}

// ---- Predicates ---------------------------------------------------------------------------------------------------

std::vector<PathFold> FoldMaker::tests_of(Expr* predicate) {
  predicate = lists_.resolve(predicate);
  std::vector<PathFold> folds = tests_of_neighbours(predicate);
  if (folds.empty()) {
    const bool is_all_reduce = predicate->kind == ExprKind::kReduce && predicate->children.size() > 3;
    std::optional<PathFold> fold = is_all_reduce ? fold_of_reduce(predicate) : test_of_one_fold(predicate);
    if (fold) folds.push_back(*std::move(fold));
  }
  for (PathFold& fold : folds) order_by_tests(&fold);
  return folds;
}

std::optional<PathFold> FoldMaker::test_of_one_fold(Expr* predicate) {
  std::optional<PathFold> fold;
  const std::function<Expr*(Expr*)> first_fold = [&](Expr* part) -> Expr* {
    if (fold || !lists_.depends_on_path(part)) return part;
    fold = fold_of(part);
    if (fold) return accumulator_of(*fold);
    Expr* definition = lists_.resolve(part);
    return definition == part ? nullptr : substitute(definition, first_fold, arena_);
  };
  Expr* test = substitute(predicate, first_fold, arena_);
  if (!fold || (fold->mirrored && !fold->shape.commutes) || !lists_.reads_only(test, {fold->accumulator}))
    return std::nullopt;
  add_final_test(&*fold, test);
  return fold;
}

// A quantifier over the positions of a list, whose predicate reads the items at two neighbouring positions.
std::vector<PathFold> FoldMaker::tests_of_neighbours(Expr* e) {
  const std::optional<ElementTest> test = element_test_of(e);
  const Expr* range = test ? test->list : nullptr;
  if (!test || range->kind != ExprKind::kFunction || range->function != builtin_function("range") ||
      (range->children.size() != 2 && small_integer(range->children[2]) != 1))
    return {};
  const std::optional<int64_t> first = small_integer(range->children[0]);
  std::optional<PathCount> size = lists_.count_of(range->children[1]);
  if (!first || !size) return {};
  size->plus += 2 - *first;
  const Slot earlier = draft_.new_slot(SlotKind::kValue), later = draft_.new_slot(SlotKind::kValue);
  std::optional<PathList> found;
  const auto item = [&](Expr* part) -> Expr* {
    const auto offset = part->kind == ExprKind::kIndex ? offset_from(part->children[1], test->variable) : std::nullopt;
    if (!offset || (*first + *offset != 0 && *first + *offset != 1)) return nullptr;
    const std::optional<PathList> list = lists_.list_of(part->children[0], *first + *offset == 0 ? earlier : later);
    if (!list || list->filter != nullptr || lists_.size_of(list->elements) != size ||
        (found && (found->elements != list->elements || found->reversed != list->reversed)))
      return nullptr;
    found = list;
    return list->item;
  };
  Expr* predicate = substitute(test->predicate, item, arena_);
  if (!found) return {};
  std::vector<Expr*> parts;
  split_conjunction(test->negated ? make_expr(ExprKind::kNot, {predicate}, arena_) : predicate, &parts);
  std::vector<PathFold> folds;
  for (Expr* part : parts) {
    std::optional<PathFold> fold =
        test_of_neighbours(part, *found, found->reversed ? later : earlier, found->reversed ? earlier : later);
    if (!fold) return {};
    folds.push_back(*std::move(fold));
  }
  return folds;
}

// The accumulator is the operand that reads the earlier element, or else that element itself.
std::optional<PathFold> FoldMaker::test_of_neighbours(Expr* comparison, const PathList& list, Slot earlier,
                                                      Slot later) {
  std::optional<PathFold> fold = begin_fold();
  std::vector<Expr*> operands;
  const auto operand = [&](Expr* part) -> Expr* {
    const SlotSet reads = slots_of(part, {earlier, later});
    if (!reads.contains(earlier)) return part;
    if (reads.contains(later) || !lists_.reads_only(part, {earlier})) return nullptr;
    operands.push_back(part);
    return accumulator_of(*fold);
  };
  Expr* guard = substitute(comparison, operand, arena_);
  Expr* element = variable_of(fold->element, arena_);
  if (operands.size() != 1) guard = substitute(comparison, earlier, accumulator_of(*fold), arena_);
  fold->guard = with_inputs(&*fold, substitute(guard, later, element, arena_));
  if (fold->guard == nullptr) return std::nullopt;
  Expr* step = operands.size() == 1 ? substitute(operands[0], earlier, element, arena_) : element;
  fold = finish(*fold, list, literal_of({}, arena_), step);
  if (fold) fold->opening = fold->step;
  return fold;
}

}  // namespace graft::cypher
