#include "cypher/planner/rewrite/deferred_errors.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cypher/plan/determinism.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/path_search.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {
namespace {

class EarlyPredicates {
 public:
  EarlyPredicates(const PlanNode* input, const std::vector<SlotInfo>& slots) : slots_(slots), seen_{input, nullptr} {}

  void visit(const PlanNode* top) {
    const bool was_in_listing = is_in_listing_;
    for (const PlanNode* n = top; seen_.insert(n).second; n = n->left) {
      if (n->op == PlanOp::kDistinct) is_in_listing_ = true;
      if (n->op == PlanOp::kFilter) add(n->as<PlanFilter>().predicates);
      if (n->op == PlanOp::kPathSearch) add_of_search(n->as<PlanPathSearch>());
      if (n->op == PlanOp::kNodeHashJoin) visit(n->as<PlanHashJoin>().instead);
      if (n->op != PlanOp::kSemiApply && n->op != PlanOp::kAntiSemiApply) visit(n->right);
    }
    is_in_listing_ = was_in_listing;
  }
  const std::vector<Expr*>& found() const { return found_; }

 private:
  // The conditions on nodes that the rows will have, unless they take part in choosing among the paths to one end.
  void add_of_search(const PlanPathSearch& search) {
    for (const PathJunction& junction : search.pattern.junctions) {
      if (search.selection.kind != PathSelection::kAll && junction.node != search.to) continue;
      for (Expr* e : junction.conditions) {
        if (!slots_of(e, {junction.node}).empty()) add({e});
      }
    }
  }

  void add(const std::vector<Expr*>& predicates) {
    for (Expr* e : predicates) {
      if (!(e->defers_errors || may_fail(*e, slots_)) || !is_deterministic(*e)) continue;
      e->defers_errors = true;
      if (!is_in_listing_ && added_.insert(e).second) found_.push_back(e);
    }
  }

  const std::vector<SlotInfo>& slots_;
  std::set<const PlanNode*> seen_;
  std::set<const Expr*> added_;
  std::vector<Expr*> found_;
  // Below a Distinct, a plan only lists candidates. The final rows lack its variables, and meet the real predicates.
  bool is_in_listing_ = false;
};

}  // namespace

void defer_errors(PlanLink* top, const PlanNode* input, PlanDraft* draft) {
  if (*top == input) return;
  if ((*top)->op == PlanOp::kApply && (*top)->left == input && (*top)->right->op == PlanOp::kOptional)
    top = &(*top)->right;
  if ((*top)->op == PlanOp::kOptional) top = &(*top)->left;
  const PlanNode* last = *top;
  // Skip the projections that build named paths.
  while (last != input && last->op == PlanOp::kProjection) last = last->left;
  EarlyPredicates early(input, draft->plan().slots);
  const bool sees_whole_rows = last != input && last->op == PlanOp::kFilter &&
                               std::ranges::none_of(last->as<PlanFilter>().predicates, &Expr::defers_errors);
  early.visit(sees_whole_rows ? last->left : last);
  if (!early.found().empty()) add_recheck(top, early.found(), nullptr, draft);
}

std::vector<Expr*> defer_all_errors(const PlanNode* top, const std::vector<SlotInfo>& slots) {
  EarlyPredicates all(nullptr, slots);
  all.visit(top);
  return all.found();
}

void add_recheck(PlanLink* top, std::vector<Expr*> predicates, PlanNode* listing, PlanDraft* draft) {
  auto* filter = draft->node<PlanFilter>();
  filter->predicates = {make_expr(ExprKind::kRecheck, std::move(predicates), draft->arena())};
  filter->predicates[0]->plan = listing;
  draft->replace(top, filter, *top, (*top)->available, (*top)->estimated_rows);
}

}  // namespace graft::cypher
