// The parts of a MATCH that the path search finds, and named paths.

#include <algorithm>
#include <cmath>
#include <utility>

#include "cypher/plan/plan_slots.h"
#include "cypher/planner/join_order/join_order.h"
#include "cypher/planner/path_predicates.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/search_builder.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {

namespace {

bool has_nested_length(const GraphEdge& e) {
  return e.inner != nullptr && std::any_of(e.inner->edges.begin(), e.inner->edges.end(), [&](const GraphEdge& part) {
           return e.kind == EdgeKind::kQuantified ? part.kind == EdgeKind::kVarLength : has_nested_length(part);
         });
}

// Whether a condition on the way can only be tested if this end of the selected path is known beforehand.
bool is_read_on_the_way(const GraphEdge& e, Slot end) {
  const auto reads_end = [&](const GraphPredicate& p) {
    const std::optional<ElementTest> test = element_test_of(p.expression);
    return test && !slots_of(test->predicate, {end}).empty();
  };
  return std::any_of(e.inner->predicates.begin(), e.inner->predicates.end(), reads_end) ||
         std::any_of(e.inner->edges.begin(), e.inner->edges.end(),
                     [&](const GraphEdge& part) { return read_by_steps(part).contains(end); });
}

// The work to find the nodes at one end of a path by themselves, and their number, for one incoming row.
struct PathEnd {
  double cost = 0, rows = 1;
  bool is_bound = true;
  bool has_key = true;   // no scan is needed to find its few nodes
  double shared_by = 1;  // the incoming rows that one search from this end can serve, through a join
};

PathEnd path_end_at(Slot node, const QueryGraph& g, MatchState state, const CardinalityEstimator& estimates,
                    AccessPaths* paths) {
  if (state.bound.contains(node)) return {};
  state.predicate_done.resize(g.predicates.size());
  std::vector<LeafChoice> leaves;
  paths->node_leaves(g, node, state, &leaves);
  // All incoming rows share a scan, through a product or a table of keys.
  PathEnd end{leaves[0].cost / (state.rows * state.runs),
              std::min(leaves[0].rows, estimates.nodes_passing(g, node, state.bound)), false, false};
  for (const LeafChoice& seek : std::span(leaves).subspan(1)) {
    end.cost = std::min(end.cost, seek.cost);
    end.rows = std::min(end.rows, seek.rows);
    end.has_key |= seek.rows <= kKeyRows;
  }
  end.rows = std::max(end.rows, 1.0);
  const auto reads_row = [&](const GraphPredicate& p) { return p.needs.contains(node) && p.needs.size() > 1; };
  if (std::ranges::none_of(g.predicates, reads_row)) end.shared_by = state.rows * state.runs;
  return end;
}

// A search from both ends visits about the square root of the paths that a search from one end visits, but has to run
// once for each pair of ends, and both ends have to be found first.
bool is_cheaper_from_both(const PathEnd& from, const PathEnd& to, double forward, double backward) {
  constexpr double kPasses = 3;  // the two searches meet, mark the nodes on paths, and list the paths
  const double pair = kPasses * (std::sqrt(forward) + std::sqrt(backward));
  const double both = from.cost + to.cost + from.rows * to.rows * pair;
  const double one = std::min(to.is_bound ? HUGE_VAL : from.cost + from.rows * forward / from.shared_by,
                              from.is_bound ? HUGE_VAL : to.cost + to.rows * backward / to.shared_by);
  // A hub may have far more paths than estimated, whereas a second scan at most doubles the cost of the first.
  return both < one + std::min(from.cost, to.cost);
}

// Between known ends the depth-first search runs backwards, and a reduction prunes only in the order of its list.
void turn_for_reductions(PlanPathSearch* search) {
  const SearchPattern& pattern = search->pattern;
  if (!search->to_is_bound || pattern.reductions.empty()) return;
  const SearchPattern& walked = pattern.is_nested() ? pattern : search->backward;
  if (walked.prunes_by(walked.reductions[0])) return;
  std::swap(search->from, search->to);
  std::swap(search->pattern, search->backward);
}

PathSelection selection_of(const PathPattern& path) {
  // shortestPath() finds no cycle between two variables that happen to hold the same node. One variable asks for it.
  const std::string& first = path.parts.front()->node->variable;
  const bool asks_for_cycle = !first.empty() && first == path.parts.back()->node->variable;
  return {.kind = selects_groups(path) ? PathSelection::kShortestGroups : PathSelection::kShortest,
          .round_trips = !is_path_function(path) || asks_for_cycle};
}

bool reads_only(const GraphPredicate& p, const SlotSet& bound, const SlotSet& more) {
  return std::all_of(p.needs.begin(), p.needs.end(), [&](Slot s) { return bound.contains(s) || more.contains(s); });
}

// Whether the search should go on with this step. If the step has to avoid the search's relationships or nodes, a
// separate operator would need their list in every row, which forces the search to list every path.
bool continues(const QueryGraph& g, const MatchStep& step, const SearchBuilder& builder, const std::vector<bool>& run,
               const SlotSet& bound) {
  if (step.kind != MatchStep::kExpand || bound.contains(builder.end())) return false;
  const GraphEdge& e = g.edges[static_cast<size_t>(step.edge)];
  if (e.bound || e.kind == EdgeKind::kSelected || (step.reversed ? e.to : e.from) != builder.end() ||
      builder.has_node(step.reversed ? e.from : e.to))
    return false;
  if (e.acyclic_path != builder.acyclic_path()) return false;
  const SlotSet reads = read_by_steps(e);
  return (e.acyclic_path != nullptr || !unique_with(g, step.edge, run).empty()) &&
         std::none_of(reads.begin(), reads.end(),
                      [&](Slot slot) { return g.introduced.contains(slot) && !bound.contains(slot); });
}

// The direction that all relationships of the edge have, or kBoth.
graph::Direction common_direction(const GraphEdge& e) {
  if (e.kind != EdgeKind::kQuantified) return e.direction;
  const graph::Direction first = e.inner->edges[0].direction;
  const auto agrees = [&](const GraphEdge& part) { return part.kind == EdgeKind::kSimple && part.direction == first; };
  return std::ranges::all_of(e.inner->edges, agrees) ? first : graph::Direction::kBoth;
}

// Whether the pattern is one chain in one direction, that is a single variable length or has several that must not
// share a relationship.
bool is_chain_of_paths(const QueryGraph& g, uint64_t short_length) {
  if (g.edges.empty() || g.nodes.size() != g.edges.size() + 1 || planned_as_written(g)) return false;
  const graph::Direction direction = common_direction(g.edges[0]);
  std::vector<bool> before(g.edges.size());
  uint64_t variable = 0, length = 0;
  for (size_t i = 0; i < g.edges.size(); before[i++] = true) {
    const GraphEdge& e = g.edges[i];
    if (e.bound || e.kind == EdgeKind::kSelected || common_direction(e) != direction || !e.needs.empty()) return false;
    if (const SlotSet reads = read_by_steps(e); std::ranges::any_of(g.nodes, [&](Slot n) { return reads.contains(n); }))
      return false;
    if (i > 0 && (e.from != g.edges[i - 1].to || unique_with(g, static_cast<int>(i), before).empty())) return false;
    variable += e.kind == EdgeKind::kSimple ? 0 : 1;
    length += std::min(e.length.max.value_or(kUnbounded), short_length + 1);
  }
  return direction != graph::Direction::kBoth && (variable > 1 || variable == g.edges.size()) && length > short_length;
}

bool merges_rows(std::span<Clause* const> clauses) {
  for (const Clause* clause : clauses) {
    if (clause->kind == ClauseKind::kUnwind) continue;
    if (clause->kind != ClauseKind::kWith && clause->kind != ClauseKind::kReturn) break;
    const auto& c = clause->as<ProjectionClause>();
    const auto aggregates = [](const ProjectionItem& item) { return contains_aggregation(item.expression); };
    if (c.distinct || std::ranges::any_of(c.items, aggregates) || (c.limit != nullptr && !c.order.empty())) return true;
  }
  return false;
}

}  // namespace

// Two searches for parts of a chain would each have to list their paths, to compare the relationships. One search can
// answer with a summary. It starts at an end that is known or has a key, unless a node in between is such a start too.
// The estimates would avoid a start with very many paths, although a summary does not list them.
void MatchBuilder::keep_chain_together(const QueryGraph& g, MatchState state, MatchState* chosen) {
  if (!draft_.uses(Optimisation::kPathPruning) || !draft_.uses(Optimisation::kPathSummaries) ||
      !is_chain_of_paths(g, options_.path_budgets.short_length) || !merges_rows(builder_.following_clauses()) ||
      std::ranges::contains(state.edge_done, true))
    return;
  AccessPaths paths(estimates_, draft_.catalog(), draft_.arena(), draft_.uses(Optimisation::kIndexSeeks));
  state.predicate_done.resize(g.predicates.size());
  std::vector<MatchStep> chain;
  SlotSet starts;
  for (const Slot node : g.nodes) {
    std::vector<LeafChoice> leaves;
    if (!state.bound.contains(node)) paths.node_leaves(g, node, state, &leaves);
    std::erase_if(leaves, [](const LeafChoice& leaf) {
      return leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan || leaf.rows > kKeyRows ||
             leaf.may_fail;
    });
    if (leaves.empty() && !state.bound.contains(node)) continue;
    if (node != g.edges.front().from && node != g.edges.back().to) return;
    starts.insert(node);
    if (!leaves.empty()) chain.push_back({.leaf = *std::ranges::min_element(leaves, {}, &LeafChoice::cost)});
  }
  if (starts.empty()) return;
  // A summary may read every relationship. A plan that costs less, as from a few leaves up to a root, stays.
  // The cost says nothing where the paths are countless.
  const double relationships =
      estimates_.average_degree({}, g.edges[0].types, graph::Direction::kOutgoing) * estimates_.nodes_with({});
  const auto is_countless = [&](const GraphEdge& e) { return estimates_.may_have_countless_paths(g, e); };
  if (starts.size() == 1 && chosen->cost < relationships && std::ranges::none_of(g.edges, is_countless)) return;
  const bool reversed = !starts.contains(g.edges.front().from);
  if (g.edges.size() == 1) {
    const bool starts_there = chosen->steps.size() == chain.size() + 1 && chosen->steps.back().reversed == reversed;
    if (starts_there || starts.size() > 1 || g.edges[0].needs_both_ends) return;
  }
  for (int i = 0, count = static_cast<int>(g.edges.size()); i < count; ++i)
    chain.push_back({.kind = MatchStep::kExpand, .edge = reversed ? count - 1 - i : i, .reversed = reversed});
  chosen->steps = std::move(chain);
}

void MatchBuilder::choose_known_ends(QueryGraph* g, const MatchState& start) {
  for (GraphEdge& e : g->edges) {
    const bool selected = e.kind == EdgeKind::kSelected;
    e.needs_both_ends = selected && has_nested_length(e);
    // Two steps gain little from a second end, unless the statement's earlier clauses have found that end anyway.
    const bool follows_its_ends = std::max(draft_.clause_of(e.from), draft_.clause_of(e.to)) < e.clause;
    if (e.needs_both_ends || !draft_.uses(Optimisation::kPathPruning) || !is_searched(e) || planned_as_written(*g) ||
        e.length.max.value_or(kUnbounded) <= (follows_its_ends ? 1 : 2))
      continue;
    AccessPaths paths(estimates_, draft_.catalog(), draft_.arena(), draft_.uses(Optimisation::kIndexSeeks));
    const PathEnd from = path_end_at(e.from, *g, start, estimates_, &paths),
                  to = path_end_at(e.to, *g, start, estimates_, &paths);
    const double few = std::max(kKeyRows, std::sqrt(estimates_.nodes_with({})));
    if (selected) {  // a search from one end visits all nodes, and no more
      e.needs_both_ends = (from.rows <= few && to.rows <= few) || (from.rows > few && is_read_on_the_way(e, e.from)) ||
                          (to.rows > few && is_read_on_the_way(e, e.to));
    } else if (from.has_key && to.has_key) {
      e.needs_both_ends = true;
    } else if (from.rows <= kKeyRows && to.rows <= kKeyRows) {
      // Between larger groups the number of paths says little: a search from one end may prune them, or stop early.
      e.needs_both_ends =
          is_cheaper_from_both(from, to, estimates_.paths_from(*g, e, false), estimates_.paths_from(*g, e, true));
    }
  }
}

void MatchBuilder::emit_search(QueryGraph* g, std::span<const MatchStep> steps, MatchDone* done, PlanStream* s) {
  const GraphEdge& first = g->edges[static_cast<size_t>(steps[0].edge)];
  if (first.kind == EdgeKind::kSelected) {
    done->edges[static_cast<size_t>(steps[0].edge)] = true;
    return emit_selected(g, first, steps[0].reversed, done, s);
  }
  SearchBuilder builder(&draft_, s->bound, steps[0].reversed ? first.to : first.from, first.unique);
  std::vector<bool> run(g->edges.size());
  SlotSet others;
  const bool prunes = draft_.uses(Optimisation::kPathPruning);
  size_t taken = 0;
  do {
    const MatchStep& step = steps[taken++];
    builder.add(g->edges[static_cast<size_t>(step.edge)], step.reversed);
    run[static_cast<size_t>(step.edge)] = true;
    for (Slot slot : unique_with(*g, step.edge, done->edges)) others.insert(slot);
  } while (prunes && taken < steps.size() && continues(*g, steps[taken], builder, run, s->bound));
  builder.close();
  builder.search()->selection.short_first = prunes && builder_.few_rows_wanted();
  builder.search()->unique_with.assign(others.begin(), others.end());
  for (const MatchStep& step : steps.first(taken)) done->edges[static_cast<size_t>(step.edge)] = true;
  for (size_t i = 0; i < g->predicates.size() && prunes; ++i) {
    const GraphPredicate& p = g->predicates[i];
    if (done->predicates[i] || p.is_early(s->bound)) continue;
    builder.prune_by(p, *g);
    if (std::optional<std::vector<Expr*>> on_row = builder.take_acyclic(p, *g)) {
      builder_.filter(std::move(*on_row), s);
      done->predicates[i] = true;
    } else if (reads_only(p, s->bound, builder.own())) {
      done->predicates[i] = builder.take_if_local(p.expression);
    }
  }
  double paths = 1;
  for (size_t i = 0; i < taken; ++i)
    paths *= estimates_.expand_rows(*g, g->edges[static_cast<size_t>(steps[i].edge)], steps[i].reversed,
                                    i + 1 == taken && builder.search()->to_is_bound);
  // Where paths outnumber the relationships, statements mostly ask only for their ends.
  paths = std::min(paths, static_cast<double>(estimates_.statistics().relationship_count() + 1));
  for (const PathJunction& junction : builder.search()->pattern.junctions)
    paths *= estimates_.selectivity(junction.conditions);
  // Average degrees alone say little about long paths.
  const bool known = estimates_.has_samples() || (taken == 1 && first.length.max.value_or(kUnbounded) <= 2);
  push_search(&builder, known ? std::optional(paths) : std::nullopt, s);
}

void MatchBuilder::emit_selected(QueryGraph* g, const GraphEdge& e, bool reversed, MatchDone* done, PlanStream* s) {
  const QueryGraph& path = *e.inner;
  SearchBuilder builder(&draft_, s->bound, reversed ? e.to : e.from, path.edges[0].unique);
  for (size_t i = 0; i < path.edges.size(); ++i)
    builder.add(path.edges[reversed ? path.edges.size() - 1 - i : i], reversed);
  builder.close(e.path->slot, reversed);
  for (const GraphPredicate& p : path.predicates) {
    if (draft_.uses(Optimisation::kPathPruning)) builder.prune_by(p, path);
    if (!builder.take_acyclic(p, path)) builder.take(p.expression);
  }
  PlanPathSearch* search = builder.search();
  // Other predicates of the MATCH apply after the selection. Predicates on the end node give the same result before the
  // selection.
  for (size_t i = 0; i < g->predicates.size(); ++i) {
    const GraphPredicate& p = g->predicates[i];
    if (!done->predicates[i] && reads_only(p, s->bound, {search->to}))
      done->predicates[i] = builder.take_if_local(p.expression);
  }
  search->spelling = is_path_function(*e.path) ? PlanPathSearch::kFunction : PlanPathSearch::kSelector;
  search->selection = selection_of(*e.path);
  if (options_.shake != 0) search->selection.work_per_listing = 1;
  search->count = builder_.lower(e.path->count, *s);
  push_search(&builder, std::nullopt, s);
  emit_paths(path, s);
}

void MatchBuilder::push_search(SearchBuilder* builder, std::optional<double> paths, PlanStream* s) {
  PlanPathSearch* search = builder->search();
  PlanStream scope = *s;
  for (Slot slot : search->pattern.variables()) scope.bound.insert(slot);
  each_condition_list(search->pattern, [&](std::vector<Expr*>& list) { builder_.lower_all(&list, scope); });
  SlotSet reads;
  for (const Expr* condition : search->pattern.conditions()) add_reads(condition, &reads);
  search->pattern.reads_row =
      std::any_of(reads.begin(), reads.end(), [&](Slot slot) { return s->bound.contains(slot); });
  search->backward = mirrored(search->pattern);
  search->budgets = options_.path_budgets;
  turn_for_reductions(search);
  draft_.leaf_or_top(s);
  s->bound.insert(builder->results().begin(), builder->results().end());
  draft_.push(s, search,
              s->rows * paths.value_or(
                            search->to_is_bound && search->selection.kind != PathSelection::kShortestGroups ? 1 : 10));
}

void MatchBuilder::emit_paths(const QueryGraph& g, PlanStream* s) {
  if (g.paths.empty()) return;
  Arena* arena = draft_.arena();
  PlanProjection* projection = draft_.node<PlanProjection>();
  projection->of_paths = true;
  draft_.leaf_or_top(s);
  for (const NamedPath& path : g.paths) {
    std::vector<Expr*> terms;
    int64_t single = 0;
    for (const GraphEdge& e : std::span(g.edges).subspan(path.first_edge, path.edges)) {
      if (e.kind == EdgeKind::kSimple) ++single;
      else if (e.bound) terms.push_back(call_of("size", variable_of(e.slot, arena), arena));
      else terms.push_back(variable_of(e.length_slot, arena));
    }
    if (single > 0 || terms.empty()) terms.push_back(integer_literal(single, arena));
    for (size_t i = 0; i + 1 < terms.size(); i += 2)  // a shallow tree, however long the pattern is
      terms.push_back(make_expr(ExprKind::kAdd, {terms[i], terms[i + 1]}, arena));
    projection->items.push_back({path.slot, path.expression});
    projection->items.push_back({path.length, terms.back()});
    s->bound.insert({path.slot, path.length});
  }
  draft_.push(s, projection, s->rows);
}

}  // namespace graft::cypher
