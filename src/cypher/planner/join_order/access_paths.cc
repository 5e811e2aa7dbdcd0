#include "cypher/planner/join_order/access_paths.h"

#include <algorithm>
#include <span>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/join_search.h"

namespace graft::cypher {

namespace {

bool is_known_property(const Expr* property, const Expr* value, Slot entity, const QueryGraph& g,
                       const MatchState& state) {
  return property->kind == ExprKind::kProperty && property->children[0]->kind == ExprKind::kVariable &&
         property->children[0]->slot == entity && value_known(value, entity, g, state);
}

// A scan that is given a dynamic label or type reads only those entities, or finds them by key (plan/key_lookup.h).
void narrow_by_dynamic_name(const QueryGraph& g, Slot entity, const MatchState& state, LeafChoice* scan) {
  const auto is_entity = [&](const Expr* e) { return e->kind == ExprKind::kVariable && e->slot == entity; };
  const auto is_key = [&](const Expr* property, const Expr* value) {
    return is_known_property(property, value, entity, g, state);
  };
  bool named = false, keyed = false;
  for (const GraphPredicate& p : g.predicates) {
    const Expr* e = p.expression;
    named |= e->labels && e->labels->dynamic && is_entity(e->children[0]) &&
             value_known(e->labels->dynamic, entity, g, state);
  }
  for (size_t i = 0; named && i < g.predicates.size(); ++i) {
    const Expr* e = g.predicates[i].expression;
    keyed |= e->kind == ExprKind::kEqual &&
             (is_key(e->children[0], e->children[1]) || is_key(e->children[1], e->children[0]));
  }
  if (!named) return;
  scan->rows = keyed ? std::min(scan->rows, 1.0) : scan->rows / 2;
  scan->cost = scan->rows + 1;
  if (keyed) scan->conflict_cost = kSharedValueConflictCost;
}

// A repeated scan finds a value from the input row in a table that all runs share (executor/seek/key_table.h).
// `leaves` has all access paths to the entity, beginning with the scan.
void narrow_by_key_table(const QueryGraph& g, Slot entity, const MatchState& state, std::span<LeafChoice> leaves) {
  const auto seeks_value = [](const LeafChoice& leaf) { return leaf.conflict_cost < kScanConflictCost; };
  if (std::ranges::any_of(leaves, seeks_value)) return;
  const auto is_key = [&](const Expr* property, const Expr* value) {
    return is_known_property(property, value, entity, g, state) && is_repeatable(value) &&
           !slots_of(value, state.bound).empty();
  };
  bool keyed = false, needs_table = state.scans_by_key;
  for (const GraphPredicate& p : g.predicates) {
    const Expr* e = p.expression;
    if (e->kind != ExprKind::kEqual ||
        !(is_key(e->children[0], e->children[1]) || is_key(e->children[1], e->children[0])))
      continue;
    keyed = true;
    needs_table |= p.is_early(state.bound) && !all_bound(p.guard, g.introduced);  // see take_equalities()
  }
  if (!keyed) return;
  if (needs_table) {
    leaves[0].cost = leaves[0].rows / (state.scans_by_key ? state.runs : state.runs * std::max(1.0, state.rows)) + 2;
    leaves[0].rows = std::min(leaves[0].rows, 1.0);
    return;
  }
  // The rows can be joined with this node before its relationships are followed (MatchBuilder::join_leaf).
  if (std::ranges::any_of(g.edges, [&](const GraphEdge& e) { return e.from == entity || e.to == entity; }))
    leaves[0].cost =
        std::min(leaves[0].cost, (1 + kProbeCost) * leaves[0].rows / std::max(1.0, state.rows) + kBuildCost);
}

}  // namespace

std::vector<LeafChoice> AccessPaths::leaves(const QueryGraph& g, const MatchState& state) {
  std::vector<LeafChoice> out;
  for (Slot node : g.nodes) {
    if (!state.bound.contains(node)) node_leaves(g, node, state, &out);
  }
  for (size_t i = 0; i < g.edges.size(); ++i) {
    const GraphEdge& e = g.edges[i];
    const bool free = e.kind == EdgeKind::kSimple && !e.bound && !state.edge_done[i] && e.from != e.to &&
                      !state.bound.contains(e.from) && !state.bound.contains(e.to);
    if (!free) continue;
    LeafChoice leaf;
    leaf.op = PlanOp::kRelationshipScan;
    leaf.edge = static_cast<int>(i);
    if (e.types.empty()) {
      leaf.rows = static_cast<double>(statistics_.relationship_count());
    } else {
      for (const std::string& name : e.types) {
        if (const auto type = catalog_.type(name))
          leaf.rows += static_cast<double>(statistics_.relationship_count(*type));
      }
    }
    if (e.direction == graph::Direction::kBoth) leaf.rows *= 2;
    leaf.cost = leaf.rows + 1;
    if (use_indexes_) narrow_by_dynamic_name(g, e.slot, state, &leaf);
    out.push_back(std::move(leaf));
    const size_t scan = out.size() - 1;
    relationship_leaves(g, static_cast<int>(i), state, &out);
    if (e.types.size() <= 1) narrow_by_key_table(g, e.slot, state, std::span(out).subspan(scan));
  }
  return out;
}

void AccessPaths::node_leaves(const QueryGraph& g, Slot node, const MatchState& state, std::vector<LeafChoice>* out) {
  WorkMeter::steps(g.predicates.size());
  LeafChoice all;
  all.node = node;
  all.rows = static_cast<double>(statistics_.node_count());
  all.cost = all.rows + 1;
  std::vector<std::string> labels;
  LeafChoice best = all;
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    const Expr* e = g.predicates[i].expression;
    if (e->kind != ExprKind::kHasLabels || e->children[0]->kind != ExprKind::kVariable || e->children[0]->slot != node)
      continue;
    std::vector<std::string> names;
    if (!plain_alternatives(e->labels, &names)) continue;
    LeafChoice scan;
    scan.node = node;
    scan.op = names.size() == 1 ? PlanOp::kNodeByLabelScan : PlanOp::kUnionNodeByLabelsScan;
    scan.labels = names;
    for (const std::string& name : names) {
      if (const auto id = catalog_.label(name)) scan.rows += static_cast<double>(statistics_.node_count(*id));
    }
    scan.cost = scan.rows + 1;
    scan.solved = {static_cast<int>(i)};
    if (names.size() == 1) labels.push_back(names[0]);
    if (best.op == PlanOp::kAllNodesScan || scan.rows < best.rows) best = scan;
  }
  if (use_indexes_ && best.op == PlanOp::kAllNodesScan) narrow_by_dynamic_name(g, node, state, &best);
  const size_t first = out->size();
  out->push_back(best);
  if (use_indexes_) index_leaves(g, node, graph::EntityKind::kNode, labels, state, out);
  if (use_indexes_ && unions_open_ == 0) covering_leaves(g, best, labels, state, out);
  union_leaves(g, node, -1, state, out);
  LeafChoice by_id;
  by_id.op = PlanOp::kNodeByIdSeek;
  by_id.node = node;
  if (id_seek(g, node, state, &by_id) || entity_seek(g, node, state, &by_id)) out->push_back(std::move(by_id));
  if (best.labels.size() <= 1) narrow_by_key_table(g, node, state, std::span(*out).subspan(first));
}

void AccessPaths::relationship_leaves(const QueryGraph& g, int edge, const MatchState& state,
                                      std::vector<LeafChoice>* out) {
  const GraphEdge& e = g.edges[static_cast<size_t>(edge)];
  std::vector<LeafChoice> found;
  if (use_indexes_ && e.types.size() == 1)
    index_leaves(g, e.slot, graph::EntityKind::kRelationship, e.types, state, &found);
  LeafChoice by_id;
  by_id.op = PlanOp::kRelationshipByIdSeek;
  if (id_seek(g, e.slot, state, &by_id)) found.push_back(std::move(by_id));
  union_leaves(g, e.slot, edge, state, &found);
  for (LeafChoice& leaf : found) {
    leaf.node = kNoSlot;
    leaf.edge = edge;
    if (e.direction == graph::Direction::kBoth) leaf.rows *= 2;
    out->push_back(std::move(leaf));
  }
}

bool AccessPaths::id_seek(const QueryGraph& g, Slot entity, const MatchState& state, LeafChoice* out) const {
  const auto id_call = [&](const Expr* e) {
    return e->kind == ExprKind::kFunction && e->function &&
           (e->function->name == "id" || e->function->name == "elementId") && e->children.size() == 1 &&
           e->children[0]->kind == ExprKind::kVariable && e->children[0]->slot == entity;
  };
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    const Expr* e = g.predicates[i].expression;
    if ((e->kind != ExprKind::kEqual && e->kind != ExprKind::kIn) || state.predicate_done[i]) continue;
    const bool left = id_call(e->children[0]), right = e->kind == ExprKind::kEqual && id_call(e->children[1]);
    if (left == right) continue;
    const Expr* call = e->children[left ? 0 : 1];
    Expr* value = e->children[left ? 1 : 0];
    if (!value_known(value, entity, g, state)) continue;
    out->ids = value;
    out->many = e->kind == ExprKind::kIn;
    out->element_id = call->function->name == "elementId";
    out->rows = out->many ? std::max(3.0, estimates_.list_length(value).value_or(0)) : 1;
    out->cost = out->rows;
    out->conflict_cost = 0;
    out->solved = {static_cast<int>(i)};
    return defer_key_errors(g, state, out);
  }
  return false;
}

// If such a key fails, entities come without regard to it. Its predicates therefore remain filters (deferred_errors.h).
bool AccessPaths::defer_key_errors(const QueryGraph& g, const MatchState& state, LeafChoice* seek) const {
  std::vector<int> used = seek->narrowed_by;
  used.insert(used.end(), seek->solved.begin(), seek->solved.end());
  const auto predicate = [&](int p) -> const GraphPredicate& { return g.predicates[static_cast<size_t>(p)]; };
  if (std::ranges::none_of(used, [&](int p) { return predicate(p).is_early(state.bound); })) return true;
  const auto defer = [&](Expr*& key) {
    key = arena_->make<Expr>(*key);
    key->defers_errors = true;
    // `row.k` fails only if the row is no map, on which the earlier clauses fail too.
    seek->may_fail |= !is_property_chain(key) && !is_one_of(key, {ExprKind::kLiteral, ExprKind::kParameter});
  };
  if (seek->ids != nullptr) defer(seek->ids);
  for (SeekKey& key : seek->keys) each_seek_expression(key, defer);
  seek->solved.clear();
  seek->narrowed_by = used;
  return std::ranges::all_of(used, [&](int p) { return is_repeatable(predicate(p).expression); });
}

// `n IN nodes` names the nodes themselves.
bool AccessPaths::entity_seek(const QueryGraph& g, Slot node, const MatchState& state, LeafChoice* out) const {
  const auto is_variable = [](const Expr* e) { return e->kind == ExprKind::kVariable; };
  for (size_t i = 0; i < g.predicates.size() && use_indexes_ && estimates_.fixed_graph(); ++i) {
    const Expr* e = g.predicates[i].expression;
    if (e->kind != ExprKind::kIn || state.predicate_done[i] || !is_variable(e->children[0]) ||
        e->children[0]->slot != node)
      continue;
    Expr* list = e->children[1];
    const std::optional<double> length = estimates_.list_length(list);
    if (!length ||
        !(is_variable(list) || (list->kind == ExprKind::kList && std::ranges::all_of(list->children, is_variable))) ||
        !value_known(list, node, g, state))
      continue;
    out->ids = list;
    out->many = out->entities = true;
    out->cost = out->rows = std::max(1.0, *length);
    out->conflict_cost = 0;
    out->solved = {static_cast<int>(i)};
    return true;
  }
  return false;
}

}  // namespace graft::cypher
