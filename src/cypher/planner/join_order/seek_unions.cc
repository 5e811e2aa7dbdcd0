// Where a pattern can be entered by several seeks, each for one alternative: u.name = $x OR u.mail = $y, (p:A|B {id:
// 5}), [r:R|S {w: 1}]. Each entity is returned once. Predicates that the seeks do not take care of remain filters.

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/planner/join_order/access_paths.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxAlternatives = 64, kMaxPredicates = 100;

void split_disjunction(Expr* e, std::vector<Expr*>* out) {
  if (e->kind != ExprKind::kOr) return out->push_back(e);
  for (Expr* child : e->children) split_disjunction(child, out);
}

bool mentions(const Expr* e, Slot slot) {
  SlotSet slots;
  collect_slots(e, &slots);
  return slots.contains(slot);
}

// Whether an equality on this expression can be a seek: a property of the entity, or its id.
bool can_be_sought(const Expr* e, Slot entity) {
  const bool id = e->kind == ExprKind::kFunction && e->function != nullptr &&
                  (e->function->name == "id" || e->function->name == "elementId");
  return (id || e->kind == ExprKind::kProperty) && e->children[0]->kind == ExprKind::kVariable &&
         e->children[0]->slot == entity;
}

// An equality, or IN with a literal list, as a new IN expression. Null: it is neither.
Expr* as_in(const Expr* e, Slot entity, Arena* arena) {
  if (e->kind != ExprKind::kEqual && e->kind != ExprKind::kIn) return nullptr;
  const size_t sought = can_be_sought(e->children[0], entity) ? 0 : 1;
  Expr* value = e->children[1 - sought];
  if (!can_be_sought(e->children[sought], entity) || mentions(value, entity)) return nullptr;
  if (e->kind == ExprKind::kIn && (sought != 0 || value->kind != ExprKind::kList)) return nullptr;
  Expr* list =
      make_expr(ExprKind::kList, e->kind == ExprKind::kIn ? value->children : std::vector<Expr*>{value}, arena);
  return make_expr(ExprKind::kIn, {e->children[sought], list}, arena);
}

// u.id = 5 OR u.id IN [6, 7] is one alternative: u.id IN [5, 6, 7].
std::vector<Expr*> join_equalities(const std::vector<Expr*>& alternatives, Slot entity, Arena* arena) {
  std::vector<Expr*> out, lists;  // lists[i]: out[i] as IN, or null
  for (Expr* e : alternatives) {
    Expr* list = as_in(e, entity, arena);
    const auto same = std::find_if(lists.begin(), lists.end(), [&](const Expr* other) {
      return list != nullptr && other != nullptr && same_expression(other->children[0], list->children[0]);
    });
    if (same == lists.end()) {
      out.push_back(e);
      lists.push_back(list);
      continue;
    }
    std::vector<Expr*>& items = (*same)->children[1]->children;
    items.insert(items.end(), list->children[1]->children.begin(), list->children[1]->children.end());
    out[static_cast<size_t>(same - lists.begin())] = *same;
  }
  return out;
}

// The alternatives of a predicate on the entity, if it has any.
std::vector<Expr*> alternatives_of(Expr* e, Slot entity, Arena* arena) {
  std::vector<Expr*> out;
  if (e->kind == ExprKind::kOr && mentions(e, entity)) {
    split_disjunction(e, &out);
    return join_equalities(out, entity, arena);
  }
  std::vector<std::string> names;
  const bool labels = e->kind == ExprKind::kHasLabels && e->children[0]->kind == ExprKind::kVariable &&
                      e->children[0]->slot == entity && plain_alternatives(e->labels, &names);
  if (!labels || names.size() < 2) return out;
  for (const std::string& name : names) {
    out.push_back(make_expr(ExprKind::kHasLabels, {e->children[0]}, arena));
    out.back()->labels = arena->make<LabelExpr>();
    out.back()->labels->name = name;
  }
  return out;
}

bool is_scan(const LeafChoice& leaf) {
  return leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan ||
         leaf.op == PlanOp::kUnionNodeByLabelsScan;
}

}  // namespace

void AccessPaths::union_leaves(const QueryGraph& g, Slot entity, int edge, const MatchState& state,
                               std::vector<LeafChoice>* out) {
  constexpr int kDeepest = 2;
  if (!use_indexes_ || unions_open_ == kDeepest || g.predicates.size() > kMaxPredicates) return;
  const auto consider = [&](const std::vector<QueryGraph>& branches, size_t predicate) {
    LeafChoice leaf;
    if (union_leaf(g, branches, predicate, entity, edge, state, &leaf)) out->push_back(std::move(leaf));
  };
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    if (state.predicate_done[i]) continue;
    const std::vector<Expr*> alternatives = alternatives_of(g.predicates[i].expression, entity, arena_);
    if (alternatives.empty() || alternatives.size() > kMaxAlternatives) continue;
    std::vector<QueryGraph> branches(alternatives.size(), g);
    for (size_t k = 0; k < branches.size(); ++k) {
      std::vector<Expr*> conjuncts;
      split_conjunction(alternatives[k], &conjuncts);
      branches[k].predicates[i].expression = conjuncts[0];
      for (size_t more = 1; more < conjuncts.size(); ++more)
        branches[k].predicates.push_back({conjuncts[more], {}, g.predicates[i].guard});
    }
    consider(branches, i);
  }
  const std::vector<std::string> types =
      edge < 0 ? std::vector<std::string>() : g.edges[static_cast<size_t>(edge)].types;
  if (types.size() < 2 || types.size() > kMaxAlternatives) return;
  std::vector<QueryGraph> branches(types.size(), g);
  for (size_t k = 0; k < types.size(); ++k) branches[k].edges[static_cast<size_t>(edge)].types = {types[k]};
  consider(branches, g.predicates.size());
}

// Combines the cheapest access path of each branch. In a branch, `predicate` and the predicates that g lacks form one
// alternative. False: no index serves any of the branches.
bool AccessPaths::union_leaf(const QueryGraph& g, const std::vector<QueryGraph>& branches, size_t predicate,
                             Slot entity, int edge, const MatchState& state, LeafChoice* out) {
  std::vector<int> times_solved(g.predicates.size());
  for (const QueryGraph& branch : branches) {
    MatchState there;
    there.bound = state.bound;
    there.alone = state.alone;
    there.edge_done = state.edge_done;
    there.predicate_done = state.predicate_done;
    there.predicate_done.resize(branch.predicates.size());
    std::vector<LeafChoice> found;
    ++unions_open_;
    if (edge < 0) {
      node_leaves(branch, entity, there, &found);
    } else {
      relationship_leaves(branch, edge, there, &found);
    }
    --unions_open_;
    if (found.empty()) return false;
    const LeafChoice& best = *std::ranges::min_element(
        found, {}, [&](const LeafChoice& leaf) { return leaf.cost + leaf.conflict_cost / state.runs; });
    const auto solves = [&](size_t p) {
      return std::find(best.solved.begin(), best.solved.end(), static_cast<int>(p)) != best.solved.end();
    };
    bool alternative_solved = true;
    for (size_t p = g.predicates.size(); p < branch.predicates.size(); ++p) alternative_solved &= solves(p);
    for (size_t p = 0; p < g.predicates.size(); ++p)
      times_solved[p] += solves(p) && (p != predicate || alternative_solved) ? 1 : 0;
    out->rows += best.rows;
    out->cost += best.cost;
    out->either.push_back(best);
  }
  if (std::all_of(out->either.begin(), out->either.end(), is_scan)) return false;
  if (branches.size() == 1) {
    *out = LeafChoice(out->either[0]);
  } else {
    out->op = PlanOp::kUnion;
    out->node = edge < 0 ? entity : kNoSlot;
    out->edge = edge;
    out->cost += 0.5 * out->rows;
    out->conflict_cost = std::ranges::max_element(out->either, {}, &LeafChoice::conflict_cost)->conflict_cost;
  }
  out->solved.clear();
  out->narrowed_by.clear();
  for (size_t p = 0; p < times_solved.size(); ++p) {
    if (times_solved[p] == static_cast<int>(branches.size())) out->solved.push_back(static_cast<int>(p));
  }
  return true;
}

}  // namespace graft::cypher
