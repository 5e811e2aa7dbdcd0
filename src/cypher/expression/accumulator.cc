#include "cypher/expression/accumulator.h"

#include <algorithm>
#include <string>

namespace graft::cypher {

namespace {

bool is_variable(const Expr& e, Slot slot) { return e.kind == ExprKind::kVariable && e.slot == slot; }

// Visits a step in the reverse order of its evaluation.
class ReadFinder {
 public:
  explicit ReadFinder(Slot accumulator) : accumulator_(accumulator) {}

  struct Later {  // read later
    bool whole = false;
    std::set<std::string> entries;
    void add(const Later& other) {
      whole |= other.whole;
      entries.insert(other.entries.begin(), other.entries.end());
    }
  };

  void visit(const Expr& e, Later* later) {
    if (is_variable(e, accumulator_)) {
      note(&e, !later->whole && later->entries.empty());
      later->whole = true;
    } else if (e.kind == ExprKind::kProperty && is_variable(*e.children[0], accumulator_)) {
      note(&e, !later->whole && !later->entries.contains(e.name));
      later->entries.insert(e.name);
    } else if (e.kind == ExprKind::kCase) {
      visit_case(e, later);
    } else if (is_sum(e) && starts_with_accumulator(e) && may_read(*e.children[1], accumulator_)) {
      found_.insert(&e);
      visit(*e.children[0], later);
      visit(*e.children[1], later);
    } else if (evaluates_in_order(e)) {
      for (size_t i = e.children.size(); i-- > 0;) {
        if (e.children[i] != nullptr) visit(*e.children[i], later);
      }
    } else if (may_read(e, accumulator_)) {
      later->whole = true;
    }
  }

  std::set<const Expr*> take() { return std::move(found_); }

 private:
  // One expression may appear in several places of the tree.
  void note(const Expr* e, bool last) {
    if (last) {
      found_.insert(e);
    } else {
      found_.erase(e);
    }
  }

  static bool is_sum(const Expr& e) { return e.kind == ExprKind::kAdd || e.kind == ExprKind::kConcat; }

  // Whether the first operand is the accumulator, or an entry or a part of it.
  bool starts_with_accumulator(const Expr& sum) const {
    const Expr* e = &sum;
    while (is_sum(*e) || e->kind == ExprKind::kSlice || e->kind == ExprKind::kProperty ||
           (e->kind == ExprKind::kFunction && e->children.size() == 1))
      e = e->children[0];
    return is_variable(*e, accumulator_);
  }

  // The expression evaluates each child at most once, from first to last.
  static bool evaluates_in_order(const Expr& e) {
    switch (e.kind) {
      case ExprKind::kList:
      case ExprKind::kMap:
      case ExprKind::kIndex:
      case ExprKind::kSlice:
      case ExprKind::kFunction:
      case ExprKind::kAdd:
      case ExprKind::kConcat:
      case ExprKind::kSubtract:
      case ExprKind::kMultiply:
      case ExprKind::kDivide:
      case ExprKind::kModulo:
      case ExprKind::kEqual:
      case ExprKind::kNotEqual:
      case ExprKind::kLess:
      case ExprKind::kLessEqual:
      case ExprKind::kGreater:
      case ExprKind::kGreaterEqual: return true;
      default: return false;
    }
  }

  // CASE computes at most one of the results, after the conditions before it.
  void visit_case(const Expr& e, Later* later) {
    const Later after = *later;
    if (e.has_default) visit(*e.children.back(), later);
    const size_t first = e.has_subject ? 1 : 0;
    for (size_t i = e.children.size() - (e.has_default ? 1 : 0); i >= first + 2; i -= 2) {
      Later result = after;
      visit(*e.children[i - 1], &result);
      later->add(result);
      visit(*e.children[i - 2], later);
    }
    if (e.has_subject) visit(*e.children[0], later);
  }

  Slot accumulator_;
  std::set<const Expr*> found_;
};

}  // namespace

bool may_read(const Expr& e, Slot variable) {
  if (is_variable(e, variable) || e.pattern != nullptr || e.query != nullptr || e.labels != nullptr) return true;
  return std::any_of(e.children.begin(), e.children.end(),
                     [&](const Expr* child) { return child != nullptr && may_read(*child, variable); });
}

std::set<const Expr*> last_reads(const Expr& step, Slot accumulator) {
  ReadFinder finder(accumulator);
  ReadFinder::Later nothing;
  finder.visit(step, &nothing);
  return finder.take();
}

bool only_appends(const Expr& step, Slot accumulator) {
  if (is_variable(step, accumulator)) return true;
  if (step.kind == ExprKind::kAdd || step.kind == ExprKind::kConcat)
    return only_appends(*step.children[0], accumulator);
  if (step.kind != ExprKind::kCase) return false;
  for (size_t i = step.has_subject ? 2 : 1; i < step.children.size(); i += 2) {
    if (!only_appends(*step.children[i], accumulator)) return false;
  }
  return !step.has_default || only_appends(*step.children.back(), accumulator);
}

}  // namespace graft::cypher
