#include "cypher/planner/step_predicates.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/work_meter.h"

namespace graft::cypher {

namespace {

class StepPredicateLifter {
 public:
  StepPredicateLifter(QueryGraph* g, const SlotSet& bound, PlanDraft* draft)
      : g_(*g), bound_(bound), draft_(*draft), arena_(draft->arena()), later_(g->introduced) {}

  // An edge may wait for single entities, and for the lists of the edges before it. So there is always an order.
  void run() {
    for (Slot node : g_.nodes) later_.erase(node);
    for (const GraphEdge& e : g_.edges) {
      if (e.kind == EdgeKind::kSimple) later_.erase(e.slot);
    }
    for (GraphEdge& e : g_.edges) {
      if (e.kind != EdgeKind::kVarLength && e.kind != EdgeKind::kQuantified) continue;
      for (Expr* test : take_from_steps(&e)) add(test);
      if (e.kind == EdgeKind::kQuantified) lift_from_rounds(&e);
      if (e.bound && e.unique) add(make_expr(ExprKind::kUniqueRelationships, {variable_of(e.slot, arena_)}, arena_));
      e.needs = read_by_steps(e);
      std::erase_if(e.needs,
                    [&](Slot slot) { return !g_.introduced.contains(slot) || slot == e.from || slot == e.to; });
      later_.erase(e.slot);
      for (Slot slot : e.binds) later_.erase(slot);
    }
  }

 private:
  bool reads_later(const Expr* e) const { return !slots_of(e, later_).empty(); }

  Expr* for_all(Slot element, Expr* list, Expr* predicate) const {
    Expr* e = make_expr(ExprKind::kAll, {list, predicate}, arena_);
    e->slot = element;
    return e;
  }

  void add(Expr* predicate) {
    SlotSet needs = slots_of(predicate, g_.introduced);
    needs.merge(slots_of(predicate, bound_));
    g_.predicates.push_back({predicate, std::move(needs)});
  }

  std::vector<Expr*> take_from_steps(GraphEdge* e) const {
    std::vector<Expr*> tests;
    for (Expr* predicate : std::exchange(e->step_predicates, {})) {
      if (e->bound || reads_later(predicate))
        tests.push_back(for_all(e->step, variable_of(e->slot, arena_), predicate));
      else e->step_predicates.push_back(predicate);
    }
    return tests;
  }

  void lift_from_rounds(GraphEdge* e) {
    for (GraphEdge& step : e->inner->edges) {
      for (Expr* test : take_from_steps(&step)) add(for_all_rounds(e, test));
    }
    for (GraphPredicate& p : std::exchange(e->inner->predicates, {})) {
      if (reads_later(p.expression)) add(for_all_rounds(e, p.expression));
      else e->inner->predicates.push_back(std::move(p));
    }
  }

  // all(i IN range(0, size(as) - 1) WHERE all(a IN [as[i]] WHERE all(b IN [bs[i]] WHERE predicate)))
  Expr* for_all_rounds(GraphEdge* e, Expr* predicate) {
    const Slot round = draft_.new_slot(SlotKind::kValue);
    for (Slot slot : slots_of(predicate, e->inner->introduced)) {
      Expr* element = make_expr(ExprKind::kIndex, {group_of(e, slot), variable_of(round, arena_)}, arena_);
      predicate = for_all(slot, make_expr(ExprKind::kList, {element}, arena_), predicate);
    }
    Expr* count = call_of("size", group_of(e, e->inner->nodes[0]), arena_);
    Expr* rounds = call_of("range", integer_literal(0, arena_), arena_);
    rounds->children.push_back(make_expr(ExprKind::kSubtract, {count, integer_literal(1, arena_)}, arena_));
    return for_all(round, rounds, predicate);
  }

  // The list of a round's variable. An anonymous one has none yet.
  Expr* group_of(GraphEdge* e, Slot element) {
    WorkMeter::steps(e->quantified->groups.size());
    for (const auto& group : e->quantified->groups) {
      if (group.first == element) return variable_of(group.second, arena_);
    }
    const Slot list = draft_.new_slot(SlotKind::kValue);
    auto* part = arena_->make<PatternPart>(*e->quantified);
    part->groups.emplace_back(element, list);
    e->quantified = part;
    e->binds.push_back(list);
    g_.introduced.insert(list);
    return variable_of(list, arena_);
  }

  QueryGraph& g_;
  const SlotSet& bound_;
  PlanDraft& draft_;
  Arena* arena_;
  SlotSet later_;  // slots that cannot be bound before the current edge
};

}  // namespace

void lift_step_predicates(QueryGraph* g, const SlotSet& bound, PlanDraft* draft) {
  if (std::ranges::any_of(g->edges, [](const GraphEdge& e) { return e.kind != EdgeKind::kSimple; }))
    StepPredicateLifter(g, bound, draft).run();
}

}  // namespace graft::cypher
