#include "cypher/planner/join_order/query_graph.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/parser/copy_tree.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"

namespace graft::cypher {

Expr* variable_of(Slot slot, Arena* arena) {
  Expr* e = arena->make<Expr>();
  e->kind = ExprKind::kVariable;
  e->slot = slot;
  return e;
}

Expr* make_expr(ExprKind kind, std::vector<Expr*> children, Arena* arena) {
  Expr* e = arena->make<Expr>();
  e->kind = kind;
  if (!children.empty() && children[0]) e->position = children[0]->position;
  e->children = std::move(children);
  return e;
}

Expr* literal_of(graph::Value value, Arena* arena) {
  Expr* e = make_expr(ExprKind::kLiteral, {}, arena);
  e->literal = std::move(value);
  return e;
}

Expr* integer_literal(int64_t value, Arena* arena) {
  Expr* e = make_expr(ExprKind::kLiteral, {}, arena);
  e->literal = graph::Value::integer(value);
  return e;
}

Expr* call_of(const char* function, Expr* argument, Arena* arena) {
  Expr* e = make_expr(ExprKind::kFunction, {argument}, arena);
  e->name = function;
  e->function = builtin_function(function);
  return e;
}

void split_conjunction(Expr* e, std::vector<Expr*>* out) {
  if (!e) return;
  if (e->kind == ExprKind::kAnd) {
    for (Expr* child : e->children) split_conjunction(child, out);
  } else {
    out->push_back(e);
  }
}

bool plain_alternatives(const LabelExpr* labels, std::vector<std::string>* names) {
  if (labels->kind == LabelExprKind::kName) {
    WorkMeter::steps(names->size());
    if (std::find(names->begin(), names->end(), labels->name) == names->end()) names->push_back(labels->name);
    return true;
  }
  if (labels->kind != LabelExprKind::kOr) return false;
  return std::all_of(labels->children.begin(), labels->children.end(),
                     [&](const LabelExpr* child) { return plain_alternatives(child, names); });
}

bool selects_groups(const PathPattern& path) {
  return path.selector == PathSelector::kAllShortest || path.selector == PathSelector::kShortestGroups ||
         path.selector == PathSelector::kAllShortestPathsFunction;
}

bool is_path_function(const PathPattern& path) {
  return path.selector == PathSelector::kShortestPathFunction ||
         path.selector == PathSelector::kAllShortestPathsFunction;
}

namespace {

// Whether the predicate only tests if one variable has one of some written types: `r:A OR type(r) IN ['B', 'C']`.
bool add_tested_types(const Expr* e, Slot* variable, std::vector<std::string>* types) {
  const auto is_variable = [&](const Expr* tested) {
    if (tested->kind != ExprKind::kVariable) return false;
    if (*variable == kNoSlot) *variable = tested->slot;
    return *variable == tested->slot;
  };
  const auto add_name = [&](const Expr* name) {
    if (name->kind != ExprKind::kLiteral || name->literal.type() != graph::ValueType::kString) return false;
    const LabelExpr type{.kind = LabelExprKind::kName, .name = std::string(name->literal.as_string())};
    return plain_alternatives(&type, types);
  };
  if (e->kind == ExprKind::kOr)
    return std::ranges::all_of(e->children, [&](const Expr* part) { return add_tested_types(part, variable, types); });
  if (e->kind == ExprKind::kHasLabels) return is_variable(e->children[0]) && plain_alternatives(e->labels, types);
  if (!is_one_of(e, {ExprKind::kEqual, ExprKind::kIn})) return false;
  const Expr *call = e->children[0], *names = e->children[1];
  if (call->function == nullptr || call->function != builtin_function("type") || !is_variable(call->children[0]))
    return false;
  if (e->kind == ExprKind::kEqual) return add_name(names);
  return names->kind == ExprKind::kList && std::ranges::all_of(names->children, add_name);
}

class GraphBuilder {
 public:
  GraphBuilder(bool unique, const SlotSet& bound, PlanDraft* draft)
      : unique_(unique), bound_(bound), draft_(*draft), arena_(draft->arena()) {}

  QueryGraph build(const std::vector<PathPattern*>& patterns, Expr* where) {
    for (PathPattern* path : patterns) {
      const bool selects = path->selector != PathSelector::kNone && path->selector != PathSelector::kAll;
      selects && path->parts.size() > 1 ? add_selected(path) : add_path(path);
    }
    std::vector<Expr*> conjuncts;
    split_conjunction(where, &conjuncts);
    for (Expr* e : conjuncts) {
      if (!give_to_path_function(e)) pending_.push_back(e);
    }
    if (draft_.uses(Optimisation::kJoinOrder)) std::erase_if(pending_, [&](Expr* e) { return give_types_to_edge(e); });
    SlotSet scope = bound_;
    scope.insert(graph_.introduced.begin(), graph_.introduced.end());
    for (GraphEdge& edge : graph_.edges) note_needs(&edge);
    for (GraphEdge& edge : selected_) finish_selected(std::move(edge), scope);
    for (Expr* e : pending_) {
      if (is_deterministic(*e))
        graph_.predicates.push_back({with_one_label_test(e), slots_of(e, scope), guard_of(e, scope)});
      else graph_.last_predicates.push_back(e);
    }
    return std::move(graph_);
  }

 private:
  // A clause that was considered for a merge may have stayed apart, and then its guard is not part of this pattern.
  SlotSet guard_of(const Expr* e, const SlotSet& scope) const {
    SlotSet guard = draft_.guard_of(e->kind == ExprKind::kEqual ? e->children[1] : e);
    std::erase_if(guard, [&](Slot slot) { return !scope.contains(slot); });
    return all_bound(guard, bound_) ? SlotSet() : guard;
  }

  // Spells `n:A OR n:B` as `n:A|B`, which a scan of these labels can serve.
  Expr* with_one_label_test(Expr* e) const {
    if (e->kind != ExprKind::kOr || !draft_.uses(Optimisation::kJoinOrder)) return e;
    LabelExpr either{.kind = LabelExprKind::kOr};
    Expr* node = nullptr;
    for (Expr* child : e->children) {
      const Expr* test = with_one_label_test(child);
      std::vector<std::string> names;
      if (test->kind != ExprKind::kHasLabels || test->children[0]->kind != ExprKind::kVariable ||
          (node != nullptr && node->slot != test->children[0]->slot) || !plain_alternatives(test->labels, &names))
        return e;
      node = test->children[0];
      either.children.push_back(test->labels);
    }
    Expr* test = make_expr(ExprKind::kHasLabels, {node}, arena_);
    test->labels = arena_->make<LabelExpr>(std::move(either));
    return test;
  }

  // Plans `-[r]- WHERE r:A OR r:B` as `-[r:A|B]-`, which reads only the relationships of these types.
  bool give_types_to_edge(const Expr* e) {
    Slot relationship = kNoSlot;
    std::vector<std::string> types;
    if (!add_tested_types(e, &relationship, &types) || types.empty()) return false;
    WorkMeter::steps(graph_.edges.size());
    const auto edge = std::ranges::find(graph_.edges, relationship, &GraphEdge::slot);
    if (edge == graph_.edges.end() || edge->kind != EdgeKind::kSimple || edge->bound || !edge->types.empty())
      return false;
    edge->types = std::move(types);
    return true;
  }

  // The graph of a path inside a selector or a quantifier. Which slots its predicates need is left open.
  QueryGraph* inner_graph(PathPattern* path, Expr* where) {
    GraphBuilder inner(unique_, bound_, &draft_);
    inner.add_path(path);
    split_conjunction(where, &inner.pending_);
    for (Expr* e : inner.pending_) inner.graph_.predicates.push_back({e, {}});
    return arena_->make<QueryGraph>(std::move(inner.graph_));
  }

  // Of two lists only the later one waits for the other, so that there is always an order.
  void note_needs(GraphEdge* edge) const {
    for (Slot slot : read_by_steps(*edge)) {
      if (!graph_.introduced.contains(slot) || slot == edge->from || slot == edge->to) continue;
      const SlotKind kind = draft_.plan().slots[static_cast<size_t>(slot)].kind;
      const bool single = kind == SlotKind::kNode || kind == SlotKind::kRelationship;
      if (single || (kind != SlotKind::kPath && slot < edge->slot)) edge->needs.insert(slot);
    }
  }

  void add_selected(PathPattern* path) {
    GraphEdge edge;
    edge.kind = EdgeKind::kSelected;
    edge.from = path->parts.front()->node->slot;
    edge.to = path->parts.back()->node->slot;
    edge.slot = draft_.new_slot(SlotKind::kRelationshipList);  // stands for the edge, and is never set
    edge.length.max.reset();
    edge.path = path;
    edge.inner = inner_graph(path, nullptr);
    edge.unique = false;
    if (path->parts.size() == 3) {  // for the estimates
      edge.direction = edge.inner->edges[0].direction;
      edge.types = edge.inner->edges[0].types;
    }
    add_node(edge.from);
    add_node(edge.to);
    for (Slot slot : edge.inner->introduced) {
      if (slot != edge.from && slot != edge.to) edge.binds.push_back(slot);
    }
    graph_.introduced.insert(edge.binds.begin(), edge.binds.end());
    selected_.push_back(std::move(edge));
  }

  // What WHERE says about the path of shortestPath() restricts the search. After a selector it filters the result.
  bool give_to_path_function(Expr* e) {
    if (selected_.empty()) return false;
    SlotSet reads;
    collect_slots(e, &reads);
    for (auto edge = selected_.rbegin(); edge != selected_.rend(); ++edge) {
      if (!is_path_function(*edge->path) ||
          std::none_of(edge->binds.begin(), edge->binds.end(), [&](Slot slot) { return reads.contains(slot); }))
        continue;
      edge->inner->predicates.push_back({e, {}});
      return true;
    }
    return false;
  }

  // Paths are selected for each pair of ends, so predicates on the ends alone can as well be used to find them.
  void finish_selected(GraphEdge edge, const SlotSet& scope) {
    const SlotSet own(edge.binds.begin(), edge.binds.end());
    bool last = false;
    for (GraphPredicate& p : std::exchange(edge.inner->predicates, {})) {
      p.needs = slots_of(p.expression, scope);
      if (std::none_of(p.needs.begin(), p.needs.end(), [&](Slot slot) { return own.contains(slot); })) {
        pending_.push_back(p.expression);
      } else {
        edge.inner->predicates.push_back(std::move(p));
      }
    }
    for (Slot slot : read_by_steps(edge)) {
      last |= graph_.introduced.contains(slot) && !own.contains(slot) && slot != edge.from && slot != edge.to;
    }
    (last ? graph_.last_edges : graph_.edges).push_back(std::move(edge));
  }

  void add_node(Slot slot) {
    if (nodes_.insert(slot).second) graph_.nodes.push_back(slot);
    if (!bound_.contains(slot)) graph_.introduced.insert(slot);
  }

  void add_labels(Slot slot, LabelExpr* labels, ExprKind kind) {
    if (!labels) return;
    if (labels->kind == LabelExprKind::kAnd && kind == ExprKind::kHasLabels) {
      for (LabelExpr* child : labels->children) add_labels(slot, child, kind);
      return;
    }
    Expr* e = make_expr(kind, {variable_of(slot, arena_)}, arena_);
    e->position = labels->position;
    e->labels = labels;
    pending_.push_back(e);
  }

  void add_properties(Slot slot, Expr* properties, std::vector<Expr*>* out) {
    if (!properties) return;
    for (size_t i = 0; i < properties->children.size(); ++i) {
      Expr* property = make_expr(ExprKind::kProperty, {variable_of(slot, arena_)}, arena_);
      property->name = properties->names[i];
      property->position = properties->children[i]->position;
      out->push_back(make_expr(ExprKind::kEqual, {property, properties->children[i]}, arena_));
    }
  }

  void add_node_pattern(NodePattern* node) {
    add_node(node->slot);
    add_labels(node->slot, node->labels, ExprKind::kHasLabels);
    add_properties(node->slot, node->properties, &pending_);
    split_conjunction(node->where, &pending_);
  }

  GraphEdge relationship_edge(RelationshipPattern* r, Slot from, Slot to) {
    GraphEdge edge;
    edge.kind = r->var_length ? EdgeKind::kVarLength : EdgeKind::kSimple;
    edge.from = from;
    edge.to = to;
    edge.slot = r->slot;
    edge.bound = r->bound || bound_.contains(r->slot);
    edge.direction = r->direction;
    edge.length = r->length;
    edge.unique = unique_;
    edge.clause = edge.bound ? 0 : draft_.clause_of(r->slot);  // only the first merged clause has bound ones
    edge.read = !r->variable.empty() || r->properties != nullptr;
    if (r->var_length) edge.step = draft_.new_slot(SlotKind::kRelationship);
    if (r->var_length && !edge.bound) add_length(&edge);
    const Slot target = r->var_length ? edge.step : r->slot;
    std::vector<Expr*>* predicates = r->var_length ? &edge.step_predicates : &pending_;
    if (r->types && !plain_alternatives(r->types, &edge.types)) {
      edge.types.clear();
      if (r->types->kind != LabelExprKind::kWildcard) {
        Expr* e = make_expr(ExprKind::kHasType, {variable_of(target, arena_)}, arena_);
        e->labels = r->types;
        predicates->push_back(e);
      }
    }
    add_properties(target, r->properties, predicates);
    split_conjunction(r->where, &pending_);
    if (r->same_as != kNoSlot)
      pending_.push_back(
          make_expr(ExprKind::kEqual, {variable_of(r->slot, arena_), variable_of(r->same_as, arena_)}, arena_));
    if (!edge.bound) graph_.introduced.insert(r->slot);
    return edge;
  }

  void add_length(GraphEdge* edge) {
    edge->length_slot = draft_.new_slot(SlotKind::kValue);
    edge->binds.push_back(edge->length_slot);
    graph_.introduced.insert(edge->length_slot);
    draft_.note_length(edge->slot, edge->length_slot);
  }

  GraphEdge quantified_edge(PatternPart* part, Slot from, Slot to) {
    GraphEdge edge;
    edge.kind = EdgeKind::kQuantified;
    edge.from = from;
    edge.to = to;
    edge.slot = draft_.new_slot(SlotKind::kRelationshipList);
    edge.length = part->quantifier;
    edge.quantified = part;
    edge.unique = unique_;
    edge.inner = inner_graph(part->inner, part->where);
    const std::vector<GraphEdge>& steps = edge.inner->edges;
    if (!steps.empty()) edge.clause = steps[0].clause;
    if (steps.size() == 1) edge.direction = steps[0].direction;
    if (std::none_of(steps.begin(), steps.end(), [](const GraphEdge& step) { return step.types.empty(); })) {
      for (const GraphEdge& step : steps) edge.types.insert(edge.types.end(), step.types.begin(), step.types.end());
    }
    add_length(&edge);
    graph_.introduced.insert(edge.slot);
    for (const auto& group : part->groups) {
      edge.binds.push_back(group.second);
      graph_.introduced.insert(group.second);
      if (steps.size() == 1 && steps[0].kind == EdgeKind::kSimple) draft_.note_length(group.second, edge.length_slot);
    }
    return edge;
  }

  void add_path(PathPattern* path) {
    std::vector<Expr*> walk;  // of the named path
    const size_t first_edge = graph_.edges.size();
    for (PatternPart* part : path->parts) {
      if (part->kind == PatternPartKind::kNode) add_node_pattern(part->node);
    }
    for (size_t i = 1; i + 1 < path->parts.size(); i += 2) {
      const Slot from = path->parts[i - 1]->node->slot, to = path->parts[i + 1]->node->slot;
      PatternPart* part = path->parts[i];
      GraphEdge edge = part->kind == PatternPartKind::kRelationship ? relationship_edge(part->relationship, from, to)
                                                                    : quantified_edge(part, from, to);
      if (path->mode == PathMode::kAcyclic) edge.acyclic_path = path;
      if (i == 1) walk.push_back(variable_of(from, arena_));
      walk.push_back(variable_of(edge.slot, arena_));
      walk.push_back(variable_of(to, arena_));
      graph_.edges.push_back(std::move(edge));
    }
    if (path->parts.size() == 1) {
      const NodePattern& node = *path->parts[0]->node;
      walk.push_back(variable_of(node.slot, arena_));
      if (bound_.contains(node.slot)) require_node(node);
    }
    split_conjunction(path->where, &pending_);
    if (path->slot == kNoSlot) return;
    const Slot length = draft_.new_slot(SlotKind::kValue);
    draft_.note_length(path->slot, length);
    graph_.introduced.insert({path->slot, length});
    graph_.paths.push_back(
        {path->slot, make_expr(ExprKind::kPath, walk, arena_), first_edge, graph_.edges.size() - first_edge, length});
  }

  // No edge checks a bound node that stands alone. (n) matches nothing if n is null, and is an error if n is not a
  // node, as in labels(n).
  void require_node(const NodePattern& node) {
    Expr* e = variable_of(node.slot, arena_);
    if (node.may_be_other) e = call_of("labels", e, arena_);
    pending_.push_back(make_expr(ExprKind::kIsNotNull, {e}, arena_));
  }

  bool unique_;
  const SlotSet& bound_;
  PlanDraft& draft_;
  Arena* arena_;
  QueryGraph graph_;
  SlotSet nodes_;  // those of graph_
  std::vector<Expr*> pending_;
  std::vector<GraphEdge> selected_;
};

bool is_entity_variable(const Expr* e, const std::vector<SlotInfo>& slots) {
  if (e->kind != ExprKind::kVariable) return false;
  const SlotKind kind = slots[static_cast<size_t>(e->slot)].kind;
  return kind == SlotKind::kNode || kind == SlotKind::kRelationship;
}

bool is_plain_operand(const Expr* e, const std::vector<SlotInfo>& slots) {
  const bool identifies = e->function != nullptr && (e->function->name == "id" || e->function->name == "elementId");
  return is_one_of(e, {ExprKind::kLiteral, ExprKind::kParameter, ExprKind::kVariable}) ||
         ((identifies || e->kind == ExprKind::kProperty) && is_entity_variable(e->children[0], slots));
}

}  // namespace

bool never_fails(const Expr* e, const std::vector<SlotInfo>& slots) {
  const auto is_plain = [&](const Expr* operand) { return is_plain_operand(operand, slots); };
  if (is_connective(e))
    return std::ranges::all_of(e->children, [&](const Expr* child) { return never_fails(child, slots); });
  if (is_value_test(e)) return std::ranges::all_of(e->children, is_plain);
  if (e->kind != ExprKind::kIn)
    return is_one_of(e, {ExprKind::kHasLabels, ExprKind::kHasType}) && has_static_names(e->labels) &&
           is_entity_variable(e->children[0], slots);
  const Expr* list = e->children[1];  // a parameter that is no list fails on any entity
  return is_plain(e->children[0]) && (list->kind == ExprKind::kParameter ||
                                      (list->kind == ExprKind::kList && std::ranges::all_of(list->children, is_plain)));
}

bool has_property_equality(const QueryGraph& g, Slot node) {
  const auto is_property = [&](const Expr* e) {
    return e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable &&
           e->children[0]->slot == node;
  };
  return std::any_of(g.predicates.begin(), g.predicates.end(), [&](const GraphPredicate& p) {
    const Expr* e = p.expression;
    return e->kind == ExprKind::kEqual && (is_property(e->children[0]) || is_property(e->children[1]));
  });
}

bool may_be_matched_early(const QueryGraph& g, const std::vector<SlotInfo>& slots) {
  return g.last_edges.empty() && g.last_predicates.empty() && g.paths.empty() &&
         std::ranges::all_of(g.edges, [](const GraphEdge& e) { return e.kind == EdgeKind::kSimple && !e.bound; }) &&
         std::ranges::all_of(g.nodes,
                             [&](Slot node) { return slots[static_cast<size_t>(node)].kind == SlotKind::kNode; }) &&
         std::ranges::all_of(g.predicates, [&](const GraphPredicate& p) { return never_fails(p.expression, slots); });
}

QueryGraph make_query_graph(const std::vector<PathPattern*>& patterns, Expr* where, bool unique, const SlotSet& bound,
                            PlanDraft* draft) {
  return GraphBuilder(unique, bound, draft).build(patterns, where);
}

QueryGraph copy_graph(const QueryGraph& g, Arena* arena) {
  QueryGraph copy = g;
  for (GraphPredicate& p : copy.predicates) p.expression = copy_tree(*p.expression, arena);
  for (GraphEdge& e : copy.edges) {
    for (Expr*& predicate : e.step_predicates) predicate = copy_tree(*predicate, arena);
    if (e.inner != nullptr) e.inner = arena->make<QueryGraph>(copy_graph(*e.inner, arena));
  }
  return copy;
}

SlotSet read_by_steps(const GraphEdge& e) {
  SlotSet out;
  for (const Expr* p : e.step_predicates) collect_slots(p, &out);
  if (e.inner == nullptr) return out;
  for (const GraphPredicate& p : e.inner->predicates) collect_slots(p.expression, &out);
  out.insert(e.inner->nodes.begin(), e.inner->nodes.end());
  for (const GraphEdge& step : e.inner->edges) {
    out.insert(step.slot);
    out.merge(read_by_steps(step));
  }
  return out;
}

std::vector<std::pair<Expr*, Expr*>> take_equalities(const QueryGraph& g, const SlotSet& left, const SlotSet& right,
                                                     std::vector<bool>* predicate_done) {
  std::vector<std::pair<Expr*, Expr*>> out;
  const auto only_of = [](const Expr* e, const SlotSet& side) {
    SlotSet slots;
    collect_slots(e, &slots);
    return !slots.empty() && all_bound(slots, side);
  };
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    const Expr* e = g.predicates[i].expression;
    if ((*predicate_done)[i] || e->kind != ExprKind::kEqual) continue;
    if (g.predicates[i].is_early(left) && g.predicates[i].is_early(right)) continue;
    for (size_t side = 0; side < 2 && !(*predicate_done)[i]; ++side) {
      if (!only_of(e->children[side], left) || !only_of(e->children[1 - side], right)) continue;
      out.emplace_back(e->children[side], e->children[1 - side]);
      (*predicate_done)[i] = true;
    }
  }
  return out;
}

}  // namespace graft::cypher
