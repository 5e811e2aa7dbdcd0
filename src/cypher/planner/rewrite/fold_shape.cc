#include "cypher/planner/rewrite/fold_shape.h"

#include <algorithm>
#include <optional>

#include "cypher/expression/mentions.h"
#include "cypher/plan/expression_traits.h"

namespace graft::cypher {

namespace {

bool is_accumulator(const PathFold& fold, const Expr* e) {
  return e->kind == ExprKind::kVariable && e->slot == fold.accumulator;
}

bool reads_accumulator(const PathFold& fold, const Expr* e) { return !slots_of(e, {fold.accumulator}).empty(); }

// An inequality between an operand that reads the accumulator and a bound that does not.
struct Inequality {
  const Expr* operand;
  const Expr* bound;
  Preference passes;  // kLess: the operand has to be the lesser one
};

std::optional<Inequality> inequality_of(const PathFold& fold, const Expr* e) {
  using enum ExprKind;
  if (!is_one_of(e, {kLess, kLessEqual, kGreater, kGreaterEqual})) return std::nullopt;
  const bool on_left = reads_accumulator(fold, e->children[0]);
  if (on_left == reads_accumulator(fold, e->children[1])) return std::nullopt;
  return Inequality{e->children[on_left ? 0 : 1], e->children[on_left ? 1 : 0],
                    is_one_of(e, {kLess, kLessEqual}) == on_left ? Preference::kLess : Preference::kGreater};
}

// The default FoldShape, which guarantees nothing, is the result for every operator that is not known here.
class ShapeFinder {
 public:
  explicit ShapeFinder(PathFold* fold) : fold_(*fold) {}

  FoldShape shape_of_step() {
    const FoldShape shape = shape_of(fold_.step);
    return has_terms_ && has_factors_ ? FoldShape() : shape;
  }

 private:
  static constexpr FoldShape kNull = {
      .keeps = Preference::kEither, .rises = true, .falls = true, .keeps_null = true, .computes = false};
  static constexpr FoldShape kUnchanged = {Preference::kEither, true, true, true, false, true, true, true};

  FoldShape shape_of(const Expr* e) {
    using enum ExprKind;
    if (is_accumulator(fold_, e)) return kUnchanged;
    if (e->kind == kLiteral) return kNull;
    if (e->kind == kVariable) return {.keeps = Preference::kEither, .computes = false};
    if (is_one_of(e, {kAdd, kSubtract, kMultiply, kDivide})) return shape_of_arithmetic(e);
    if (e->kind == kCase && !e->has_subject) return shape_of_case(e);
    const auto is_variable = [](const Expr* child) { return child->kind == kVariable; };
    if (is_one_of(e, {kAnd, kOr}) && std::ranges::all_of(e->children, is_variable))
      return {.computes = false, .commutes = true};
    return {};
  }

  // Returns false if the expression is no input.
  bool give_role(const Expr* e, FoldInput::Role role) {
    const auto input = std::ranges::find(fold_.inputs, e->slot, &FoldInput::slot);
    if (e->kind != ExprKind::kVariable || input == fold_.inputs.end()) return false;
    input->role = std::max(input->role, role);
    has_terms_ |= role == FoldInput::kTerm;
    has_factors_ |= role == FoldInput::kFactor || role == FoldInput::kDivisor;
    return input->role == role || role == FoldInput::kCompared;
  }

  FoldShape shape_of_arithmetic(const Expr* e) {
    using enum ExprKind;
    const bool on_left = reads_accumulator(fold_, e->children[0]), is_sum = is_one_of(e, {kAdd, kSubtract});
    if (!on_left && is_one_of(e, {kSubtract, kDivide})) return {};
    const FoldInput::Role role = is_sum                 ? FoldInput::kTerm
                                 : e->kind == kMultiply ? FoldInput::kFactor
                                                        : FoldInput::kDivisor;
    FoldShape shape = shape_of(e->children[on_left ? 0 : 1]);
    if (!give_role(e->children[on_left ? 1 : 0], role)) return {};
    shape.computes = true;
    shape.rises &= e->kind == kAdd;
    shape.falls &= e->kind != kAdd;
    shape.adds &= is_sum;
    shape.multiplies &= !is_sum;
    shape.commutes = shape.adds;
    return shape;
  }

  static FoldShape either(const FoldShape& a, const FoldShape& b) {
    const bool adds = a.adds && b.adds;
    return {.keeps = common_preference(a.keeps, b.keeps),
            .rises = a.rises && b.rises,
            .falls = a.falls && b.falls,
            .keeps_null = a.keeps_null && b.keeps_null,
            .computes = a.computes || b.computes,
            .adds = adds,
            .multiplies = a.multiplies && b.multiplies,
            .commutes = adds};
  }

  FoldShape shape_of_case(const Expr* e) {
    const size_t branches = e->children.size() / 2;
    const Expr* otherwise = e->has_default ? e->children.back() : nullptr;
    if (branches == 1 && reads_accumulator(fold_, e->children[0])) {
      const bool is_gate = otherwise == nullptr || otherwise->kind == ExprKind::kLiteral;
      return is_gate ? shape_of_gate(e->children[0], e->children[1])
                     : shape_of_extreme(e->children[0], e->children[1], otherwise);
    }
    FoldShape shape = otherwise == nullptr ? kNull : shape_of(otherwise);
    for (size_t i = 0; i < branches; ++i) {
      if (reads_accumulator(fold_, e->children[2 * i])) return {};
      shape = either(shape, shape_of(e->children[2 * i + 1]));
    }
    return shape;
  }

  // The step gives null unless the accumulator passes a condition.
  FoldShape shape_of_gate(const Expr* condition, const Expr* value) {
    FoldShape shape = either(kNull, shape_of(value));
    const auto parts = condition->kind == ExprKind::kAnd
                           ? std::vector<const Expr*>(std::from_range, condition->children)
                           : std::vector{condition};
    for (const Expr* part : parts) {
      const std::optional<Inequality> inequality = inequality_of(fold_, part);
      const FoldShape operand = inequality ? shape_of(inequality->operand) : kUnchanged;
      const Preference passes = inequality ? inequality->passes : preference_of_test(fold_, part);
      if (passes == Preference::kNone || !operand.keeps_null) return {};
      shape.keeps = common_preference(shape.keeps, common_preference(passes, operand.keeps));
      shape.computes |= operand.computes;
    }
    shape.keeps_null = true;
    return shape;
  }

  // The step chooses the lesser, or the greater, of the accumulator and an input.
  FoldShape shape_of_extreme(const Expr* condition, const Expr* then, const Expr* otherwise) {
    const std::optional<Inequality> inequality = inequality_of(fold_, condition);
    // If the comparison is null, this form leaves the accumulator as it is. The other form may start afresh.
    const bool stays = is_accumulator(fold_, otherwise);
    const Expr* input = stays ? then : otherwise;
    if (!inequality || !is_accumulator(fold_, inequality->operand) ||
        !is_accumulator(fold_, stays ? otherwise : then) || !give_role(input, FoldInput::kCompared) ||
        inequality->bound->slot != input->slot)
      return {};
    return {.keeps = Preference::kEither,
            .rises = stays && inequality->passes == Preference::kLess,
            .falls = stays && inequality->passes == Preference::kGreater,
            .keeps_null = stays,
            .computes = false,
            .commutes = stays};
  }

  PathFold& fold_;
  bool has_terms_ = false;
  bool has_factors_ = false;
};

}  // namespace

void find_shape(PathFold* fold) { fold->shape = ShapeFinder(fold).shape_of_step(); }

Preference common_preference(Preference a, Preference b) {
  if (a == Preference::kEither || a == b) return b;
  return b == Preference::kEither ? a : Preference::kNone;
}

Preference preference_of_test(const PathFold& fold, const Expr* test) {
  if (!reads_accumulator(fold, test)) return Preference::kEither;
  if (test->kind == ExprKind::kIsNotNull && is_accumulator(fold, test->children[0])) return Preference::kEither;
  if (const std::optional<Inequality> inequality = inequality_of(fold, test))
    return is_accumulator(fold, inequality->operand) ? inequality->passes : Preference::kNone;
  if (test->kind != ExprKind::kAnd) return Preference::kNone;
  Preference preference = Preference::kEither;
  for (const Expr* part : test->children) preference = common_preference(preference, preference_of_test(fold, part));
  return preference;
}

void add_final_test(PathFold* fold, Expr* test) {
  fold->final_tests.push_back(test);
  const FoldShape& shape = fold->shape;
  const Preference passes = preference_of_test(*fold, test);
  const bool stays_false = fold->step->kind == ExprKind::kAnd && shape.commutes && is_accumulator(*fold, test);
  const bool stays_null = passes == Preference::kEither && shape.keeps_null;
  const bool moves_away = shape.keeps_null && ((passes == Preference::kLess && shape.rises) ||
                                               (passes == Preference::kGreater && shape.falls));
  // Only the check of signs makes sure that a mirrored fold has the values of the written one.
  if (is_accumulator(*fold, fold->step) || stays_false ||
      ((stays_null || (moves_away && !shape.computes)) && !fold->mirrored))
    fold->step_tests.push_back(test);
  else if (moves_away) fold->signed_tests.push_back(test);
}

}  // namespace graft::cypher
