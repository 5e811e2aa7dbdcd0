#include "cypher/planner/path_predicates.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/planner/rewrite/fold.h"

namespace graft::cypher {

namespace {

// The argument, if the expression calls this function. Else null.
const Expr* argument_of_call(const Expr* e, std::string_view function) {
  const bool calls = e->kind == ExprKind::kFunction && e->function != nullptr && e->function->name == function;
  return calls && e->children.size() == 1 ? e->children[0] : nullptr;
}

std::optional<int64_t> integer_of(const Expr* e) {
  if (e == nullptr || e->kind != ExprKind::kLiteral || e->literal.type() != graph::ValueType::kInteger)
    return std::nullopt;
  return e->literal.as_integer();
}

// A list without its first element, its last, both or neither.
struct TrimmedList {
  const Expr* list;
  bool first, last;  // are left out
};

std::optional<TrimmedList> trimmed(const Expr* e) {
  if (const Expr* list = argument_of_call(e, "tail")) return TrimmedList{list, true, false};
  if (e->kind != ExprKind::kSlice) return TrimmedList{e, false, false};
  const bool first = integer_of(e->children[1]) == 1, last = integer_of(e->children[2]) == -1;
  if ((!first && e->children[1] != nullptr && integer_of(e->children[1]) != 0) || (!last && e->children[2] != nullptr))
    return std::nullopt;
  return TrimmedList{e->children[0], first, last};
}

bool repeats_one_relationship(const GraphEdge& e) {
  if (e.kind == EdgeKind::kQuantified) return e.inner->edges.size() == 1 && e.inner->edges[0].kind == EdgeKind::kSimple;
  return e.kind == EdgeKind::kVarLength && !e.bound;
}

// None if the expression is no named path of the graph.
std::span<const GraphEdge> edges_of_path(const Expr* e, const QueryGraph& g) {
  if (e == nullptr || e->kind != ExprKind::kVariable) return {};
  WorkMeter::steps(g.paths.size());
  const auto path = std::ranges::find(g.paths, e->slot, &NamedPath::slot);
  if (path == g.paths.end()) return {};
  return std::span(g.edges).subspan(path->first_edge, path->edges);
}

class Distributor {
 public:
  Distributor(QueryGraph* g, PlanDraft* draft) : g_(*g), draft_(*draft), arena_(draft->arena()) {}

  void run() {
    for (GraphPredicate& p : std::exchange(g_.predicates, {})) {
      if (!is_deterministic(*p.expression) || (!split(p) && !narrow(p.expression)))
        g_.predicates.push_back(std::move(p));
    }
  }

 private:
  const NamedPath* path_in(const Expr* e) const {
    if (e == nullptr || e->kind != ExprKind::kVariable) return nullptr;
    WorkMeter::steps(g_.paths.size());
    const auto found =
        std::find_if(g_.paths.begin(), g_.paths.end(), [&](const NamedPath& p) { return p.slot == e->slot; });
    return found == g_.paths.end() ? nullptr : &*found;
  }
  std::span<GraphEdge> edges_of(const NamedPath& path) const {
    return std::span(g_.edges).subspan(path.first_edge, path.edges);
  }

  bool split(const GraphPredicate& p) {
    const std::optional<ElementTest> test = element_test_of(p.expression);
    const std::optional<TrimmedList> list = test ? trimmed(test->list) : std::nullopt;
    if (!test || !list) return false;
    const NamedPath* of_nodes = path_in(argument_of_call(list->list, "nodes"));
    const NamedPath* path = of_nodes != nullptr ? of_nodes : path_in(argument_of_call(list->list, "relationships"));
    if (path == nullptr) return false;
    const std::span<GraphEdge> edges = edges_of(*path);
    if (std::all_of(edges.begin(), edges.end(), [](const GraphEdge& e) { return e.kind == EdgeKind::kSimple; }))
      return false;
    // Where a part may be empty, any node of the pattern may be the first or the last one
    const bool may_be_empty = std::any_of(edges.begin(), edges.end(), [](const GraphEdge& e) {
      return e.length.min == 0 || (e.inner != nullptr && e.inner->edges[0].length.min == 0);
    });
    const bool only_inner = list->first && list->last && edges.size() == 1;
    if ((list->first || list->last) && (of_nodes == nullptr || (may_be_empty && !only_inner))) return false;
    if (of_nodes != nullptr && !list->first) add(*test, list_of(edges.front().from), p);
    for (const GraphEdge& e : edges) {
      const bool simple = e.kind == EdgeKind::kSimple;
      if (of_nodes == nullptr) {
        add(*test, simple ? list_of(e.slot) : variable(e.slot), p);
        continue;
      }
      if (!simple) add(*test, inner_nodes(e), p);
      if (!list->last || &e != &edges.back()) add(*test, list_of(e.to), p);
    }
    return true;
  }

  Expr* variable(Slot slot) const {
    Expr* e = variable_of(slot, arena_);
    e->name = draft_.plan().slots[static_cast<size_t>(slot)].name;
    return e;
  }
  Expr* list_of(Slot slot) const { return make_expr(ExprKind::kList, {variable(slot)}, arena_); }
  Expr* inner_nodes(const GraphEdge& e) const {
    Expr* path = make_expr(ExprKind::kPath, {variable(e.from), variable(e.slot), variable(e.to)}, arena_);
    return make_expr(ExprKind::kSlice,
                     {call_of("nodes", path, arena_), integer_literal(1, arena_), integer_literal(-1, arena_)}, arena_);
  }

  void add(const ElementTest& test, Expr* list, const GraphPredicate& whole) {
    const Expr* written = whole.expression->kind == ExprKind::kNot ? whole.expression->children[0] : whole.expression;
    Expr* e = arena_->make<Expr>(*written);
    e->kind = test.negated ? ExprKind::kNone : ExprKind::kAll;
    e->children[0] = list;
    GraphPredicate part{e, slots_of(test.predicate, whole.needs)};
    collect_slots(list, &part.needs);
    g_.predicates.push_back(std::move(part));
  }

  // The one edge whose repetitions make up the measure. Adds the other relationships of a path to *plus.
  GraphEdge* measured_edge(Slot of, int64_t* plus) const {
    WorkMeter::steps(g_.edges.size() + g_.paths.size());
    GraphEdge* found = nullptr;
    for (GraphEdge& e : g_.edges) {
      if (e.length_slot == draft_.length_of(of) && repeats_one_relationship(e)) return &e;
    }
    for (const NamedPath& path : g_.paths) {
      for (GraphEdge& e : path.slot == of ? edges_of(path) : std::span<GraphEdge>()) {
        if (e.kind == EdgeKind::kSimple) ++*plus;
        else if (found != nullptr || !repeats_one_relationship(e)) return nullptr;
        else found = &e;
      }
    }
    return found;
  }

  bool narrow(const Expr* e) {
    const bool below = e->kind == ExprKind::kLess || e->kind == ExprKind::kLessEqual;
    const bool above = e->kind == ExprKind::kGreater || e->kind == ExprKind::kGreaterEqual;
    if (!below && !above && e->kind != ExprKind::kEqual) return false;
    const bool length_first = measure_of(e->children[0], draft_).has_value();
    std::optional<Measure> measure = measure_of(e->children[length_first ? 0 : 1], draft_);
    GraphEdge* edge = measure ? measured_edge(measure->of, &measure->plus) : nullptr;
    if (!measure || edge == nullptr) return false;
    const Expr* bound = e->children[length_first ? 1 : 0];
    const bool at_most = !(length_first ? above : below), at_least = !(length_first ? below : above);
    const int64_t strict = e->kind == ExprKind::kLess || e->kind == ExprKind::kGreater ? 1 : 0;
    if (bound->kind == ExprKind::kParameter && at_most) {
      edge->limits.push_back({bound->name, measure->plus, strict != 0});
      return !at_least;
    }
    const std::optional<int64_t> number = integer_of(bound);
    if (!number || *number < 0 || *number > INT32_MAX) return false;
    const int64_t rounds = *number - measure->plus;
    Quantifier& length = edge->length;
    if (at_least && rounds + strict > 0) length.min = std::max(length.min, static_cast<uint64_t>(rounds + strict));
    if (at_most && rounds < strict) length = {1, 0};  // no length is left
    else if (at_most) length.max = std::min(length.max.value_or(kUnbounded), static_cast<uint64_t>(rounds - strict));
    return true;
  }

  QueryGraph& g_;
  PlanDraft& draft_;
  Arena* arena_;
};

// Predicates that read only an end node move out of the selector's search.
void distribute_selected(GraphEdge* edge, QueryGraph* g, PlanDraft* draft) {
  if (edge->kind != EdgeKind::kSelected) return;
  for (GraphPredicate& p : edge->inner->predicates) p.expression = fold(p.expression, draft->arena());
  Distributor(edge->inner, draft).run();
  for (GraphPredicate& p : std::exchange(edge->inner->predicates, {})) {
    const bool own = std::any_of(edge->binds.begin(), edge->binds.end(), [&](Slot s) { return p.needs.contains(s); });
    (own ? edge->inner : g)->predicates.push_back(std::move(p));
  }
}

}  // namespace

Slot edge_of_inner_nodes(const Expr* list) {
  const Expr* path = list->kind == ExprKind::kSlice ? argument_of_call(list->children[0], "nodes") : nullptr;
  return path != nullptr && path->kind == ExprKind::kPath ? path->children[1]->slot : kNoSlot;
}

std::optional<Measure> measure_of(const Expr* e, const PlanDraft& draft) {
  const Expr* sized = argument_of_call(e, "size");
  const Expr* of_nodes = sized != nullptr ? argument_of_call(sized, "nodes") : nullptr;
  const Expr* path = sized == nullptr      ? argument_of_call(e, "length")
                     : of_nodes != nullptr ? of_nodes
                                           : argument_of_call(sized, "relationships");
  const Expr* of = path != nullptr ? path : sized;
  if (of == nullptr || of->kind != ExprKind::kVariable || draft.length_of(of->slot) == kNoSlot) return std::nullopt;
  return Measure{of->slot, of_nodes != nullptr ? 1 : 0};
}

std::optional<ReducedList> reduced_list_of(const Expr* e, const QueryGraph& g) {
  if (e->kind != ExprKind::kReduce || e->children.size() < 4 || !is_deterministic(*e)) return std::nullopt;
  const Expr* list = e->children[1];
  if (const auto edges = edges_of_path(argument_of_call(list, "nodes"), g); !edges.empty())
    return ReducedList{PathReduction::kNodes, edges};
  if (const auto edges = edges_of_path(argument_of_call(list, "relationships"), g); !edges.empty())
    return ReducedList{PathReduction::kRelationships, edges};
  if (list->kind != ExprKind::kVariable) return std::nullopt;
  WorkMeter::steps(g.edges.size());
  for (const GraphEdge& edge : g.edges) {
    if (edge.kind == EdgeKind::kVarLength && edge.slot == list->slot)
      return ReducedList{PathReduction::kRelationships, {&edge, 1}};
    if (edge.kind != EdgeKind::kQuantified) continue;
    for (const auto& [element, group] : edge.quantified->groups) {
      if (group == list->slot) return ReducedList{PathReduction::kRounds, {&edge, 1}, element};
    }
  }
  return std::nullopt;
}

std::span<const GraphEdge> acyclic_edges_of(const Expr* e, const QueryGraph& g) {
  return edges_of_path(e->function == &acyclic_test() ? e->children[0] : nullptr, g);
}

void distribute_path_predicates(QueryGraph* g, PlanDraft* draft) {
  if (std::all_of(g->edges.begin(), g->edges.end(), [](const GraphEdge& e) { return e.kind == EdgeKind::kSimple; }) &&
      g->last_edges.empty())
    return;
  Distributor(g, draft).run();
  for (GraphEdge& edge : g->edges) distribute_selected(&edge, g, draft);
  for (GraphEdge& edge : g->last_edges) distribute_selected(&edge, g, draft);
}

}  // namespace graft::cypher
