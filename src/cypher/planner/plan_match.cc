#include "base/check.h"
#include "base/work_meter.h"
#include "cypher/planner/match_builder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/hints.h"
#include "cypher/planner/join_order/join_order.h"
#include "cypher/planner/path_predicates.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/fold.h"
#include "cypher/planner/step_predicates.h"
#include "graph/search/computed_keys.h"

namespace graft::cypher {
namespace {

// `x IS NOT NULL` if the clause only aggregates x, by functions that pass over nulls. Else null.
const Expr* relevant_to(const Clause& clause, Arena* arena) {
  if (clause.kind != ClauseKind::kWith && clause.kind != ClauseKind::kReturn) return nullptr;
  const auto& c = clause.as<ProjectionClause>();
  const auto aggregates_first_value = [&](const ProjectionItem& item) {
    const Expr* e = item.expression;
    return e->kind == ExprKind::kFunction && is_aggregation(e) && e->function->built_in && e->children.size() == 1 &&
           is_deterministic(*e) && same_expression(e->children[0], c.items[0].expression->children[0]);
  };
  if (c.items.empty() || !c.order.empty() || !std::ranges::all_of(c.items, aggregates_first_value)) return nullptr;
  return make_expr(ExprKind::kIsNotNull, c.items[0].expression->children, arena);
}

bool is_node_scan(const LeafChoice& leaf) {
  return leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan;
}

MatchStep scan_instead_of(const LeafChoice& covering, const CardinalityEstimator& estimates) {
  const PlanOp scan = covering.labels.empty() ? PlanOp::kAllNodesScan : PlanOp::kNodeByLabelScan;
  return {
      .leaf = {
          .op = scan, .node = covering.node, .rows = estimates.nodes_with(covering.labels), .labels = covering.labels}};
}

// The nodes that single relationships connect with the leaf's entity, or with the incoming row.
SlotSet nodes_around(const QueryGraph& g, const LeafChoice& leaf, SlotSet nodes) {
  nodes.insert(leaf.edge < 0 ? leaf.node : g.edges[static_cast<size_t>(leaf.edge)].from);
  for (size_t before = 0; before != nodes.size();) {
    before = nodes.size();
    WorkMeter::steps(g.edges.size());
    for (const GraphEdge& e : g.edges) {
      if (e.kind == EdgeKind::kSimple && (nodes.contains(e.from) || nodes.contains(e.to))) nodes.insert({e.from, e.to});
    }
  }
  return nodes;
}

// A pattern that has at least the remaining matches of `g`. It lacks the predicates that would have to defer their
// errors, and the paths and subqueries, whose plans can stand in only one place. The nodes beyond a path are left out
// with it, because they would form a product with the others.
QueryGraph without_early_predicates(const QueryGraph& g, const LeafChoice& leaf, const SlotSet& bound) {
  QueryGraph wider;
  SlotSet known = bound;
  const bool has_paths = std::ranges::any_of(g.edges, is_searched);
  const SlotSet kept = has_paths ? nodes_around(g, leaf, bound) : g.introduced;
  std::ranges::copy_if(g.nodes, std::back_inserter(wider.nodes), [&](Slot node) {
    return bound.contains(node) || (g.introduced.contains(node) && kept.contains(node));
  });
  known.insert(wider.nodes.begin(), wider.nodes.end());
  for (const GraphEdge& e : g.edges) {
    if (e.kind == EdgeKind::kSimple && !e.bound && all_bound({e.from, e.to}, known) && known.insert(e.slot).second)
      wider.edges.push_back(e);
  }
  std::ranges::copy_if(g.predicates, std::back_inserter(wider.predicates), [&](const GraphPredicate& p) {
    return !p.is_early(bound) && is_repeatable(p.expression) && all_bound(p.needs, known) && !all_bound(p.needs, bound);
  });
  wider.introduced = g.introduced;
  return wider;
}

}  // namespace

std::vector<Slot> unique_with(const QueryGraph& g, int edge, const std::vector<bool>& done) {
  std::vector<Slot> out;
  const GraphEdge& e = g.edges[static_cast<size_t>(edge)];
  if (!e.unique) return out;
  for (size_t i = 0; i < g.edges.size(); ++i) {
    const GraphEdge& other = g.edges[i];
    if (!done[i] || !other.unique || other.clause != e.clause || static_cast<int>(i) == edge) continue;
    WorkMeter::steps(1 + e.types.size() * other.types.size());
    const bool both_typed = !e.types.empty() && !other.types.empty();
    const bool disjoint = both_typed && std::none_of(e.types.begin(), e.types.end(), [&](const std::string& t) {
                            return std::find(other.types.begin(), other.types.end(), t) != other.types.end();
                          });
    if (!disjoint) out.push_back(other.slot);
  }
  return out;
}

void MatchBuilder::match(const MatchClause& c, PlanStream* s) {
  QueryGraph graph = make_query_graph(c.patterns, c.where, !c.repeatable_elements, s->bound, &draft_);
  match_clause(c, &graph, s);
  estimates_.note_labels(graph);
}

void MatchBuilder::match_clause(const MatchClause& c, QueryGraph* graph, PlanStream* s) {
  const std::vector<Hint>* hints = options_.uses(Optimisation::kJoinOrder) ? &c.hints : nullptr;
  if (!c.optional) {
    const std::span<Clause* const> following = builder_.following_clauses();
    const auto may_be_left_out = [](const Expr* e) { return may_skip_rows(*e); };
    if (following.empty() || !c.hints.empty() || !std::ranges::all_of(graph->last_predicates, may_be_left_out))
      return match_graph(graph, hints, s);
    if (graph->last_predicates.empty()) graph->relevant_if = relevant_to(*following[0], draft_.arena());
    const bool may_order = options_.uses(Optimisation::kIndexOrder) && options_.uses(Optimisation::kJoinOrder) &&
                           !planned_as_written(*graph) && has_at_most_one_row(s->top);
    WantedOrder wanted = may_order ? order_wanted_by(*graph, following) : WantedOrder();
    if (!wanted.keys.empty() && !wanted.aggregated) wanted.ties = slots_that_show(*graph, following);
    return match_graph(graph, hints, s, wanted.aggregated && !graph->last_predicates.empty() ? WantedOrder() : wanted);
  }
  PlanStream inner;
  inner.bound = s->bound;
  inner.runs = s->runs * s->rows;
  inner.outer = s->top;
  match_graph(graph, hints, &inner);
  draft_.leaf_or_top(&inner);
  PlanOptional* optional = draft_.node<PlanOptional>();
  optional->nulls.assign(graph->introduced.begin(), graph->introduced.end());
  draft_.push(&inner, optional, std::max(1.0, inner.rows));
  apply(inner, graph->introduced, s);
}

// The inner plan for each row.
void MatchBuilder::apply(const PlanStream& inner, const SlotSet& introduced, PlanStream* s) {
  s->bound.insert(introduced.begin(), introduced.end());
  if (!s->top) {
    s->top = inner.top;
    s->rows = inner.rows;
    return;
  }
  PlanApply* apply = draft_.node<PlanApply>(PlanOp::kApply);
  apply->left = s->top;
  apply->right = inner.top;
  draft_.place(s, apply, s->rows * inner.rows);
}

PlanStream MatchBuilder::pattern_stream(const std::vector<PathPattern*>& patterns, Expr* where, const PlanStream& outer,
                                        bool unique) {
  PlanStream s;
  s.bound = outer.bound;
  s.runs = outer.runs;
  s.outer = outer.outer;
  QueryGraph graph = make_query_graph(patterns, where, unique, s.bound, &draft_);
  match_graph(&graph, nullptr, &s);
  return s;
}

// How much a better knowledge of the data could save. sorts: all rows are read and sorted for a page of them.
double MatchBuilder::cost_at_stake(const QueryGraph& g, const MatchState& chosen, bool sorts) const {
  if (chosen.steps.empty() || planned_as_written(g)) return 0;
  const LeafChoice& first = chosen.steps[0].leaf;
  if (first.cover && chosen.rows > first.rows)  // the incoming rows may be enough for a join with the scan
    return std::max(chosen.cost * chosen.runs, scan_instead_of(first, estimates_).leaf.rows);
  const bool has_computed_keys = first.index != nullptr && graph::has_computed_keys(first.index->kind);
  bool other_filter = false;
  for (size_t p = 0; p < g.predicates.size(); ++p) {
    other_filter |= g.predicates[p].expression->kind != ExprKind::kHasLabels &&
                    std::ranges::count(first.solved, static_cast<int>(p)) == 0 &&
                    !(has_computed_keys && std::ranges::count(first.narrowed_by, static_cast<int>(p)) > 0);
  }
  const bool seeks_often = first.index != nullptr && chosen.rows > first.rows;  // a hash join may replace that
  // The rows for a range, or for a part of a composite key, are only guessed. If they are many, a start in order is
  // better
  const bool sorts_a_guess = sorts && first.index != nullptr && (first.index->keys.size() > 1 || other_filter) &&
                             (first.keys.size() < first.index->keys.size() ||
                              (first.keys.back().kind != SeekKind::kEqual && first.keys.back().kind != SeekKind::kIn));
  if (!other_filter && !sorts_a_guess && !seeks_often && chosen.steps.size() == 1 && g.edges.empty()) return 0;
  // One value may fill most of an index, and then the other filter may be the better start
  const bool doubtful = sorts_a_guess || (other_filter && first.index != nullptr && !estimates_.is_key(*first.index));
  const double entries = doubtful ? static_cast<double>(estimates_.statistics().index_entries(first.index->id)) : 0;
  const double skew = g.edges.size() > 2 ? 4 : 1;  // averages underestimate long patterns
  return std::max(skew * chosen.cost * chosen.runs, entries);
}

void MatchBuilder::match_graph(QueryGraph* graph, const std::vector<Hint>* hints, PlanStream* s,
                               const WantedOrder& wanted) {
  // Only a MATCH clause whose joins are ordered has a list of hints. The pattern of an EXISTS within it takes no page.
  // Folding would remove the bound from a first page with `null IS NULL OR n.seq > null`.
  std::vector<PageKey> page_keys;
  if (hints != nullptr && builder_.page_rows() > 0 && !planned_as_written(*graph))
    page_keys = page_keys_of(*graph, s->bound, builder_.following_clauses(), estimates_, &draft_);
  prepare_graph(graph, *s);
  MatchDone done{std::vector<bool>(graph->predicates.size()), std::vector<bool>(graph->edges.size())};
  if (page_keys.empty()) match_steps(graph, hints, wanted, &done, s);
  else match_page(graph, hints, page_keys, &done, s);
  finish_graph(graph, &done, s);
}

void MatchBuilder::prepare_graph(QueryGraph* graph, const PlanStream& s) {
  if (options_.uses(Optimisation::kConstantFolding)) {
    for (GraphPredicate& p : graph->predicates) p.expression = fold(p.expression, draft_.arena());
  }
  if (options_.uses(Optimisation::kPathPruning)) distribute_path_predicates(graph, &draft_);
  if (!planned_as_written(*graph)) estimates_.note_variables(*graph);
  lift_step_predicates(graph, s.bound, &draft_);
  choose_known_ends(graph, state_of(s));
}

void MatchBuilder::finish_graph(QueryGraph* graph, MatchDone* done, PlanStream* s) {
  emit_paths(*graph, s);
  for (const GraphEdge& edge : graph->last_edges) {
    filters(graph, &done->predicates, s, false);
    emit_selected(graph, edge, false, done, s);
  }
  filters(graph, &done->predicates, s, true);
  builder_.filter(graph->last_predicates, s);
}

MatchState MatchBuilder::state_of(const PlanStream& s) const {
  MatchState state;
  state.bound = s.bound;
  state.rows = std::max(s.rows, 1.0);
  state.has_input = s.top != nullptr;
  state.runs = std::max(s.runs, 1.0);
  state.scans_by_key = builder_.statement_writes() && state.runs > 1 && options_.uses(Optimisation::kKeyLookups);
  return state;
}

void MatchBuilder::match_steps(QueryGraph* g, const std::vector<Hint>* hints, const WantedOrder& wanted,
                               MatchDone* done, PlanStream* s) {
  MatchState start = state_of(*s);
  start.edge_done = done->edges;
  PlannerOptions options = options_;
  // A join would finish the earlier updates for all rows before the later updates begin.
  if (builder_.between_updates()) options.disabled |= PlannerOptions::bit(Optimisation::kHashJoins);
  JoinOrder order(estimates_, draft_.catalog(), draft_.arena(), options,
                  {hints, builder_.few_rows_wanted() && !wanted.of_page});
  MatchState chosen = order.choose(*g, start);
  if (hints != nullptr && hints->empty()) keep_chain_together(*g, start, &chosen);
  const bool has_hints = hints != nullptr && !hints->empty();
  const bool may_start_in_order = !wanted.keys.empty() && !has_hints && has_at_most_one_row(s->top);
  const bool sorts = !wanted.keys.empty() && !chosen.steps.empty() &&
                     order.share_read(*g, chosen.steps[0].leaf, wanted, chosen.rows) <= 0;
  note_missed_joins(hints, chosen.hints, &notifications_);
  const std::optional<Expectation> in_order =
      may_start_in_order ? match_in_order(g, wanted, start, chosen, &order, done, s) : std::nullopt;
  estimates_.add_expected_work((in_order ? in_order->cost : chosen.cost) * chosen.runs);
  estimates_.add_cost_at_stake(*g, cost_at_stake(*g, chosen, sorts && (!in_order || in_order->sort_wins)));
  if (in_order) return;

  std::optional<MatchState> early;  // a plan that leads to the first rows sooner
  if (may_start_in_order) early = order.start_at_sort_key(*g, start, wanted, chosen);
  else if (!wanted.distinct_items.empty()) early = order.choose_for_values(*g, start, wanted, chosen);
  const bool may_join = !early && !wanted.of_page && !has_hints && std::ranges::count(done->edges, true) == 0;
  if (auto join = may_join ? choose_subquery_join(*g, chosen, *s, &order) : std::nullopt) {
    done->predicates.assign(done->predicates.size(), true);
    emit_subquery_join(g, chosen, &*join, &order, s);
    return;
  }
  filters(g, &done->predicates, s, false);
  emit_steps(g, early ? early->steps : chosen.steps, done, s);
}

void MatchBuilder::emit_fallback(PlanFallback* fallback, PlanStream left, const PlanStream& right, PlanStream* s) {
  GRAFT_CHECK(left.bound == right.bound);
  fallback->left = left.top;
  fallback->right = right.top;
  std::ranges::set_difference(left.bound, s->bound, std::back_inserter(fallback->slots));
  draft_.place(&left, fallback, fallback->reason == PlanFallback::kLabels ? left.rows : right.rows);
  apply(left, left.bound, s);
}

void MatchBuilder::emit_steps(QueryGraph* g, const std::vector<MatchStep>& steps, MatchDone* done, PlanStream* s) {
  PlanStream begin;
  MatchDone begin_done;
  const bool joins =
      std::any_of(steps.begin(), steps.end(), [](const MatchStep& step) { return !step.instead.empty(); });
  for (size_t i = 0; i < steps.size(); ++i) {
    const bool replaceable =
        joins && std::any_of(steps.begin() + static_cast<ptrdiff_t>(i), steps.end(),
                             [&](const MatchStep& step) { return !step.instead.empty() && step.instead_from == i; });
    if (replaceable) {
      begin = *s;
      begin_done = *done;
    }
    if (steps[i].kind == MatchStep::kExpand && done->edges[static_cast<size_t>(steps[i].edge)]) continue;
    if (steps[i].kind == MatchStep::kExpand && is_searched(g->edges[static_cast<size_t>(steps[i].edge)])) {
      // An alternative to a join may begin at any step, so none may be done ahead of its time
      emit_search(g, std::span(steps).subspan(i, joins ? 1 : steps.size() - i), done, s);
      filters(g, &done->predicates, s, false);
      continue;
    }
    if (steps[i].kind != MatchStep::kJoin) {
      emit_step(g, steps[i], done, s);
      continue;
    }
    PlanNode* top = emit_join(g, steps[i], done, s);
    if (steps[i].instead.empty()) continue;
    GRAFT_CHECK(top->op == PlanOp::kNodeHashJoin);  // only node hash joins have an alternative
    auto* join = &top->as<PlanHashJoin>();
    PlanStream chain = begin;
    MatchDone chain_done = begin_done;
    emit_steps(g, steps[i].instead, &chain_done, &chain);
    join->instead = chain.top;
    join->top = s->top;
    join->cost = steps[i].cost;
  }
}

void MatchBuilder::emit_step(QueryGraph* g, const MatchStep& step, MatchDone* done, PlanStream* s) {
  double excess = 1;  // the factor by which the following filter keeps more rows than its selectivity says
  if (step.kind == MatchStep::kLeaf && join_leaf(g, step, &done->predicates, s)) {
  } else if (step.kind == MatchStep::kLeaf) {
    for (int p : step.leaf.solved) done->predicates[static_cast<size_t>(p)] = true;
    if (is_node_scan(step.leaf) && s->top && s->rows >= 2 && !builder_.few_rows_wanted())
      emit_shared_scan(g, step, &done->predicates, s);
    else emit_leaf(*g, step, s);
    std::vector<Expr*> sought;  // the filter repeats these conditions of the seek
    for (int p : step.leaf.narrowed_by) sought.push_back(g->predicates[static_cast<size_t>(p)].expression);
    excess = 1 / std::max(1e-9, estimates_.selectivity(sought));
    if (step.leaf.edge >= 0) {
      differ(step.leaf.edge, unique_with(*g, step.leaf.edge, done->edges), *g, s);
      done->edges[static_cast<size_t>(step.leaf.edge)] = true;
    }
  } else {
    const GraphEdge& e = g->edges[static_cast<size_t>(step.edge)];
    // A filter on the key of a hub keeps more of an expansion's rows than of a scan's.
    if (const Slot to = step.reversed ? e.from : e.to; !s->bound.contains(to))
      excess = estimates_.hub_factor(*g, e, to);
    emit_expand(g, step, done->edges, s);
    done->edges[static_cast<size_t>(step.edge)] = true;
  }
  const double unfiltered = s->rows;
  filters(g, &done->predicates, s, false);
  if (excess > 1) s->top->estimated_rows = s->rows = std::min(unfiltered, s->rows * excess);
}

// Requires that the relationship is none of the others.
void MatchBuilder::differ(int edge, const std::vector<Slot>& others, const QueryGraph& g, PlanStream* s) {
  if (others.empty()) return;
  Expr* unique = make_expr(ExprKind::kUniqueRelationships,
                           {variable_of(g.edges[static_cast<size_t>(edge)].slot, draft_.arena())}, draft_.arena());
  for (Slot other : others) unique->children.push_back(variable_of(other, draft_.arena()));
  builder_.filter({unique}, s);
}

// Joins two parts of the pattern, found separately, on the nodes that they share. The hash table is built from the side
// with fewer rows.
PlanNode* MatchBuilder::emit_join(QueryGraph* g, const MatchStep& step, MatchDone* done, PlanStream* s) {
  PlanStream right;
  MatchDone there{done->predicates, std::vector<bool>(g->edges.size())};
  emit_steps(g, step.right, &there, &right);
  done->predicates = there.predicates;
  PlanNode* join = step.on.empty() ? join_apart(g, &done->predicates, right, s) : node_join(step.on);
  join->left = draft_.leaf_or_top(s);
  join->right = right.top;
  if (join->op != PlanOp::kCartesianProduct && step.build_right &&
      !has_side_effects(*join->left)) {  // a side that writes must run first
    std::swap(join->left, join->right);
    auto* by_hash = &join->as<PlanHashJoin>();
    std::swap(by_hash->left_key, by_hash->right_key);
    by_hash->keeps_table = is_deterministic(*by_hash->left);
  } else if (join->op != PlanOp::kCartesianProduct) {
    join->as<PlanHashJoin>().keeps_left_order = has_given_order(join->left);
  }
  s->bound.insert(right.bound.begin(), right.bound.end());
  draft_.place(s, join, step.rows);
  for (size_t i = 0; i < g->edges.size(); ++i) {
    if (there.edges[i]) differ(static_cast<int>(i), unique_with(*g, static_cast<int>(i), done->edges), *g, s);
  }
  for (size_t i = 0; i < g->edges.size(); ++i) {
    if (there.edges[i]) done->edges[i] = true;
  }
  filters(g, &done->predicates, s, false);
  return join;
}

PlanNode* MatchBuilder::node_join(const std::vector<Slot>& nodes) {
  auto* join = draft_.node<PlanHashJoin>(PlanOp::kNodeHashJoin);
  join->nodes = nodes;
  return join;
}

// Joins parts that share no node: by hash if equalities tie them, else as a product.
PlanNode* MatchBuilder::join_apart(QueryGraph* g, std::vector<bool>* predicate_done, const PlanStream& right,
                                   PlanStream* s) {
  std::vector<Expr*> here, there;
  for (const auto& [left_key, right_key] : take_equalities(*g, s->bound, right.bound, predicate_done)) {
    here.push_back(builder_.lower(left_key, *s));
    there.push_back(builder_.lower(right_key, right));
  }
  if (here.empty()) return draft_.node<PlanCartesianProduct>();
  auto* join = draft_.node<PlanHashJoin>(PlanOp::kValueHashJoin);
  join->left_key = here.size() == 1 ? here[0] : make_expr(ExprKind::kList, here, draft_.arena());
  join->right_key = there.size() == 1 ? there[0] : make_expr(ExprKind::kList, there, draft_.arena());
  return join;
}

// If an equality ties a scan to the rows so far, runs both sides once and joins them by hash.
bool MatchBuilder::join_leaf(QueryGraph* g, const MatchStep& step, std::vector<bool>* predicate_done, PlanStream* s) {
  const LeafChoice& leaf = step.leaf;
  if (!options_.uses(Optimisation::kHashJoins) || !is_node_scan(leaf) || !s->top || builder_.few_rows_wanted() ||
      builder_.between_updates() || s->rows * leaf.rows < 1000)
    return false;
  std::vector<bool> done = *predicate_done;
  if (take_equalities(*g, s->bound, {leaf.node}, &done).empty()) return false;
  std::vector<Expr*> equalities;
  for (size_t i = 0; i < done.size(); ++i) {
    if (done[i] != (*predicate_done)[i]) equalities.push_back(g->predicates[i].expression);
  }
  PlanStream right;
  emit_leaf(*g, step, &right);
  for (int p : leaf.solved) (*predicate_done)[static_cast<size_t>(p)] = true;
  filters(g, predicate_done, &right, false);  // they may guard the key
  PlanNode* join = join_apart(g, predicate_done, right, s);
  GRAFT_CHECK(join->op == PlanOp::kValueHashJoin);
  join->left = s->top;
  join->right = right.top;
  join->as<PlanHashJoin>().keeps_left_order = has_given_order(join->left);
  s->bound.insert(leaf.node);
  draft_.place(s, join, s->rows * right.rows * estimates_.selectivity(equalities));
  return true;
}

// ---- Leaves -------------------------------------------------------------------------------------------------------

void MatchBuilder::emit_leaf(const QueryGraph& g, const MatchStep& step, PlanStream* s) {
  const LeafChoice& leaf = step.leaf;
  const double rows = std::max(s->rows, 1.0) * leaf.rows;
  if (leaf.cover) return emit_covering_seek(g, leaf, s);
  if (leaf.op == PlanOp::kUnion) return emit_union(g, leaf, s);
  if (leaf.may_fail) return emit_seek_that_may_fail(g, leaf, s);
  if (leaf.edge >= 0 && leaf.op != PlanOp::kRelationshipScan)
    return emit_relationship_seek(g.edges[static_cast<size_t>(leaf.edge)], leaf, rows, s);
  if (leaf.edge >= 0) {
    const GraphEdge& e = g.edges[static_cast<size_t>(leaf.edge)];
    PlanRelationshipScan* scan = draft_.node<PlanRelationshipScan>();
    scan->relationship = e.slot;
    scan->from = e.direction == graph::Direction::kIncoming ? e.to : e.from;
    scan->to = e.direction == graph::Direction::kIncoming ? e.from : e.to;
    scan->directed = e.direction != graph::Direction::kBoth;
    scan->types = draft_.type_tokens(e.types);
    s->bound.insert({e.slot, e.from, e.to});
    draft_.push_leaf(s, scan, rows);
    double nodes = 0;  // the filter that follows leaves only ends with the right labels
    s->rows *= estimates_.share_with(estimates_.labels_of(g, e.from), e.types, e.direction) *
               estimates_.share_to(g, e, false, &nodes);
    return;
  }
  s->bound.insert(leaf.node);
  if (leaf.op == PlanOp::kNodeByIdSeek) {
    PlanIdSeek* seek = id_seek_of(leaf, *s);
    seek->entity = leaf.node;
    return draft_.push_leaf(s, seek, rows);
  }
  if (leaf.op == PlanOp::kNodeIndexSeek) {
    PlanIndexSeek* seek = index_seek_of(leaf, *s);
    seek->entity = leaf.node;
    SlotSet reads;
    add_reads(*seek, &reads);
    const bool repeats_for_paths =
        s->runs > 1 && builder_.few_rows_wanted() && std::ranges::any_of(g.edges, is_long_path);
    if (!repeats_for_paths || !reads.empty() || leaf.conflict_cost >= kScanConflictCost || leaf.rows > 1 ||
        builder_.statement_writes() || !draft_.uses(Optimisation::kMemoize) || !is_deterministic(*seek))
      return draft_.push_leaf(s, seek, rows);
    PlanStream once{.bound = s->bound};  // the key is the same for all runs of the subquery
    draft_.push_leaf(&once, seek, leaf.rows);
    auto* cache = draft_.node<PlanMemoize>();
    cache->results = {leaf.node};
    draft_.push(&once, cache, leaf.rows);
    return apply(once, once.bound, s);
  }
  PlanNodeScan* scan = draft_.node<PlanNodeScan>(leaf.op);
  scan->node = leaf.node;
  for (const std::string& label : leaf.labels) scan->labels.push_back(draft_.label_token(label));
  scan->hinted = leaf.hints != 0;
  draft_.push_leaf(s, scan, rows);
}

// A scan for several rows may come to run only once (PlanRewriter::run_once), and so should the filters on its node.
void MatchBuilder::emit_shared_scan(QueryGraph* g, const MatchStep& step, std::vector<bool>* predicate_done,
                                    PlanStream* s) {
  PlanStream scan{.bound = s->bound};
  emit_leaf(*g, step, &scan);
  std::vector<bool> elsewhere = *predicate_done;
  for (size_t i = 0; i < g->predicates.size(); ++i) {
    if (g->predicates[i].needs == SlotSet{step.leaf.node}) (*predicate_done)[i] = true;
    else elsewhere[i] = true;
  }
  filters(g, &elsewhere, &scan, false);
  apply(scan, scan.bound, s);
}

// If the key fails for a row, the earlier clauses decide whether that row is an error. The entities for such a row then
// come from a plan that cannot use the key, and so starts where the earlier clauses would.
void MatchBuilder::emit_seek_that_may_fail(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s) {
  PlanStream sought{.bound = s->bound}, others = sought;
  MatchStep step{.leaf = leaf};
  step.leaf.may_fail = false;
  emit_leaf(g, step, &sought);
  QueryGraph wider = without_early_predicates(g, leaf, s->bound);
  PlannerOptions options = options_;
  options.disabled |= PlannerOptions::bit(Optimisation::kHashJoins);
  JoinOrder order(estimates_, draft_.catalog(), draft_.arena(), options, {});
  MatchDone done{std::vector<bool>(wider.predicates.size()), std::vector<bool>(wider.edges.size())};
  emit_steps(&wider, order.choose(wider, {.bound = s->bound}).steps, &done, &others);
  auto* distinct = draft_.node<PlanDistinct>();
  for (const Slot slot : sought.bound) {
    if (!s->bound.contains(slot)) distinct->grouping.push_back({slot, variable_of(slot, draft_.arena())});
  }
  others.bound = sought.bound;
  draft_.push(&others, distinct, sought.rows);
  auto* fallback = draft_.node<PlanFallback>(PlanFallback::kFailingKey);
  PlanNode* bottom = sought.top;
  while (bottom->left != nullptr) bottom = bottom->left;
  auto& seek = bottom->as<PlanSeek>();
  seek.gave_up = draft_.new_slot(SlotKind::kValue);
  fallback->seek = &seek;
  emit_fallback(fallback, sought, others, s);
}

void MatchBuilder::emit_covering_seek(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s) {
  PlanStream sought{.bound = s->bound}, scanned = sought;
  MatchStep seek{.leaf = leaf};
  seek.leaf.cover.reset();
  emit_leaf(g, seek, &sought);
  emit_leaf(g, scan_instead_of(leaf, estimates_), &scanned);
  auto* fallback = draft_.node<PlanFallback>(PlanFallback::kLabels);
  fallback->cover = *leaf.cover;
  emit_fallback(fallback, sought, scanned, s);
}

// All branches set the same slots.
void MatchBuilder::emit_union(const QueryGraph& g, const LeafChoice& leaf, PlanStream* s) {
  SlotSet found = {leaf.node};
  if (leaf.edge >= 0) {
    const GraphEdge& e = g.edges[static_cast<size_t>(leaf.edge)];
    found = {e.slot, e.from, e.to};  // the two directions are two rows
  }
  const std::vector<Slot> slots(found.begin(), found.end());
  PlanStream inner;
  for (const LeafChoice& branch : leaf.either) {
    PlanStream part;
    part.bound = s->bound;
    MatchStep step;
    step.leaf = branch;
    emit_leaf(g, step, &part);
    if (inner.top == nullptr) {
      inner = std::move(part);
      continue;
    }
    PlanUnion* both = draft_.node<PlanUnion>();
    both->left = inner.top;
    both->right = part.top;
    both->left_slots = both->right_slots = both->slots = slots;
    draft_.place(&inner, both, inner.rows + part.rows);
  }
  PlanDistinct* distinct = draft_.node<PlanDistinct>();
  for (Slot slot : slots) distinct->grouping.push_back({slot, variable_of(slot, draft_.arena())});
  draft_.push(&inner, distinct, leaf.rows);
  apply(inner, found, s);
}

PlanIdSeek* MatchBuilder::id_seek_of(const LeafChoice& leaf, const PlanStream& s) {
  PlanIdSeek* seek = draft_.node<PlanIdSeek>(leaf.op);
  seek->ids = builder_.lower(leaf.ids, s);
  seek->many = leaf.many;
  seek->element_id = leaf.element_id;
  seek->entities = leaf.entities;
  return seek;
}

PlanIndexSeek* MatchBuilder::index_seek_of(const LeafChoice& leaf, const PlanStream& s) {
  const bool nodes = leaf.index->entity == graph::EntityKind::kNode;
  const bool scan = leaf.keys.size() == 1 && leaf.keys[0].kind == SeekKind::kExists && nodes;
  PlanIndexSeek* seek = draft_.node<PlanIndexSeek>(scan ? PlanOp::kNodeIndexScan : leaf.op);
  set_index(*leaf.index, draft_.catalog(), seek);
  if (!scan) seek->keys = leaf.keys;
  for (SeekKey& key : seek->keys) each_seek_expression(key, [&](Expr*& e) { e = builder_.lower(e, s); });
  return seek;
}

void MatchBuilder::emit_relationship_seek(const GraphEdge& e, const LeafChoice& leaf, double rows, PlanStream* s) {
  const bool incoming = e.direction == graph::Direction::kIncoming, directed = e.direction != graph::Direction::kBoth;
  const Slot from = incoming ? e.to : e.from, to = incoming ? e.from : e.to;
  const auto place_ends = [&](auto* seek) {
    seek->entity = e.slot;
    seek->from = from;
    seek->to = to;
    seek->directed = directed;
    s->bound.insert({e.slot, e.from, e.to});
    draft_.push_leaf(s, seek, rows);
  };
  if (leaf.op == PlanOp::kRelationshipIndexSeek) return place_ends(index_seek_of(leaf, *s));
  place_ends(id_seek_of(leaf, *s));
  if (e.types.empty()) return;
  Expr* type = make_expr(ExprKind::kHasType, {variable_of(e.slot, draft_.arena())}, draft_.arena());
  type->labels = draft_.arena()->make<LabelExpr>();
  type->labels->kind = LabelExprKind::kOr;
  for (const std::string& name : e.types) {
    type->labels->children.push_back(draft_.arena()->make<LabelExpr>());
    type->labels->children.back()->name = name;
  }
  builder_.filter({type}, s);
}

// ---- Expansions ---------------------------------------------------------------------------------------------------

void MatchBuilder::emit_expand(QueryGraph* g, const MatchStep& step, const std::vector<bool>& edges_done,
                               PlanStream* s) {
  const GraphEdge& e = g->edges[static_cast<size_t>(step.edge)];
  std::vector<Slot> others = unique_with(*g, step.edge, edges_done);
  if (e.bound) {
    emit_bound_relationship(e, s);
    return differ(step.edge, others, *g, s);
  }
  const Slot from = step.reversed ? e.to : e.from, to = step.reversed ? e.from : e.to;
  const bool into = s->bound.contains(to);
  double rows = s->rows * estimates_.expand_rows(*g, e, step.reversed, into);
  for (size_t i = 0; i < g->edges.size() && estimates_.has_samples() && !planned_as_written(*g); ++i) {
    if (!edges_done[i] || (g->edges[i].from != from && g->edges[i].to != from)) continue;
    rows *= estimates_.skew_factor(*g, g->edges[i], e, from);
    break;
  }
  draft_.leaf_or_top(s);
  PlanExpand* expand = draft_.node<PlanExpand>(into ? PlanOp::kExpandInto : PlanOp::kExpandAll);
  expand->from = from;
  expand->to = to;
  expand->relationship = e.slot;
  expand->direction = step.reversed ? graph::reversed(e.direction) : e.direction;
  expand->types = draft_.type_tokens(e.types);
  expand->unique_with = std::move(others);
  s->bound.insert({to, e.slot});
  draft_.push(s, expand, rows);
}

void MatchBuilder::emit_bound_relationship(const GraphEdge& e, PlanStream* s) {
  PlanProjectEndpoints* ends = draft_.node<PlanProjectEndpoints>();
  ends->relationship = e.slot;
  ends->from = e.from;
  ends->to = e.to;
  ends->from_bound = s->bound.contains(e.from);
  ends->to_bound = s->bound.contains(e.to) || e.from == e.to;
  ends->direction = e.direction;
  ends->types = draft_.type_tokens(e.types);
  ends->var_length = e.kind == EdgeKind::kVarLength;
  ends->min = e.length.min;
  ends->max = e.length.max;
  draft_.leaf_or_top(s);
  s->bound.insert({e.from, e.to});
  draft_.push(s, ends, s->rows);
}

// ---- Filters ------------------------------------------------------------------------------------------------------

void MatchBuilder::filters(QueryGraph* g, std::vector<bool>* done, PlanStream* s, bool all) {
  WorkMeter::steps(g->predicates.size());
  std::vector<Expr*> ready;
  for (size_t i = 0; i < g->predicates.size(); ++i) {
    if ((*done)[i]) continue;
    const GraphPredicate& p = g->predicates[i];
    if (!all_bound(p.needs, s->bound) && !all) continue;
    (*done)[i] = true;
    ready.push_back(p.expression);
    if (!p.is_early(s->bound)) continue;
    ready.back() = draft_.node<Expr>(*p.expression);
    ready.back()->defers_errors = true;
  }
  builder_.filter(std::move(ready), s);
}

}  // namespace graft::cypher
