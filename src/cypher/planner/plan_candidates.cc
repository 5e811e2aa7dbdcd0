// Lists the nodes that may pass a filter by starting at the filter's own patterns, such as at the user whose rights it
// follows. The list may have further nodes, because the whole filter is tested on it afterwards.

#include <algorithm>
#include <numeric>
#include <utility>

#include "cypher/parser/copy_tree.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/deferred_errors.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxCandidatePatterns = 16;  // keeps planning linear

// Whether the planner can find the ends of all such paths without enumerating them.
bool has_reachable_ends(const PatternPart* part) {
  const RelationshipPattern* r = part->relationship;
  if (part->inner == nullptr && (r == nullptr || !r->var_length)) return true;
  return (r != nullptr ? r->length : part->quantifier).min <= 1;
}

// The pattern without its subqueries, and without the conditions on the node that would offer a start there.
QueryGraph surroundings_of(Slot node, QueryGraph g) {
  SlotSet entities(g.nodes.begin(), g.nodes.end());
  for (const GraphEdge& e : g.edges) entities.insert(e.slot);
  std::erase_if(g.predicates, [&](const GraphPredicate& p) {
    const SlotSet own = slots_of(p.expression, g.introduced);
    return contains_subquery(p.expression) || own.empty() || !all_bound(own, entities) ||
           (own == SlotSet{node} && p.expression->kind != ExprKind::kHasLabels);
  });
  return g;
}

void append_graph(const QueryGraph& more, QueryGraph* g) {
  int clause = 0;  // the relationships of the two may be the same
  for (const GraphEdge& e : more.edges) clause = std::max(clause, e.clause + 1);
  for (GraphEdge& e : g->edges) e.clause += clause;
  g->edges.append_range(more.edges);
  g->predicates.append_range(more.predicates);
  g->introduced.insert(more.introduced.begin(), more.introduced.end());
}

}  // namespace

const LeafChoice* scan_for(Slot node, const std::vector<MatchStep>& steps) {
  for (const MatchStep& step : steps) {
    if (step.kind == MatchStep::kLeaf && step.leaf.node == node && step.leaf.conflict_cost >= kScanConflictCost)
      return &step.leaf;
    if (const LeafChoice* scan = scan_for(node, step.right)) return scan;
  }
  return nullptr;
}

MatchClause* match_of_predicate(const Expr& e, PlanDraft* draft) {
  MatchClause match;
  if (e.kind == ExprKind::kExists && e.query != nullptr) {
    const std::vector<Clause*>& clauses = e.query->parts[0]->clauses;
    if (e.query->parts.size() != 1 || clauses.size() != 1 || clauses[0]->kind != ClauseKind::kMatch) return nullptr;
    match = clauses[0]->as<MatchClause>();
  } else if (is_one_of(&e, {ExprKind::kExists, ExprKind::kPatternExpression}) && e.pattern != nullptr) {
    match.patterns = {e.pattern};
    match.where = e.children.empty() ? nullptr : e.children[0];
  } else {
    return nullptr;
  }
  for (const PathPattern* path : match.patterns)
    if (!std::ranges::all_of(path->parts, has_reachable_ends)) return nullptr;
  return draft->node<MatchClause>(std::move(match));
}

double MatchBuilder::cost_of(const Candidates& candidates) {
  return std::accumulate(candidates.begin(), candidates.end(), 0.0, [](double sum, const CandidatePattern& pattern) {
    return sum + pattern.plan.cost + pattern.plan.rows;
  });
}

MatchBuilder::Candidates MatchBuilder::candidates_for(Slot node, const QueryGraph& g, const WantedOrder& wanted,
                                                      const PlanStream& s) {
  Expr all{.kind = ExprKind::kAnd};
  for (const GraphPredicate& p : g.predicates) {
    if (!all_bound(p.needs, s.bound)) all.children.push_back(p.expression);
  }
  for (const Expr* filter : wanted.later_filters) all.children.push_back(const_cast<Expr*>(filter));
  std::erase_if(all.children, [](const Expr* e) { return !contains_subquery(e) || !is_deterministic(*e); });
  if (all.children.empty() || !std::ranges::contains(g.nodes, node)) return {};
  candidate_patterns_ = 0;
  return candidates_of(&all, node, surroundings_of(node, g), s);
}

MatchBuilder::Candidates MatchBuilder::candidates_of(const Expr* predicate, Slot node, const QueryGraph& base,
                                                     const PlanStream& s) {
  Candidates found;
  if (predicate->kind == ExprKind::kAnd) {
    for (const Expr* conjunct : predicate->children) {
      Candidates next = candidates_of(conjunct, node, base, s);
      if (!next.empty() && (found.empty() || cost_of(next) < cost_of(found))) found = std::move(next);
    }
  } else if (predicate->kind == ExprKind::kOr) {
    for (const Expr* alternative : predicate->children) {
      const Candidates next = candidates_of(alternative, node, base, s);
      if (next.empty()) return {};
      found.append_range(next);
    }
  } else if (predicate->kind != ExprKind::kNot && ++candidate_patterns_ <= kMaxCandidatePatterns) {
    if (auto pattern = candidate_pattern(copy_tree(*predicate, draft_.arena()), node, base, s))
      found.push_back(*std::move(pattern));
  }
  return found;
}

// The predicate becomes a part of the pattern. None: the node would still have to be found by a scan.
std::optional<MatchBuilder::CandidatePattern> MatchBuilder::candidate_pattern(Expr* predicate, Slot node,
                                                                              const QueryGraph& base,
                                                                              const PlanStream& s) {
  bool negated = false;
  if (Expr* exists = builder_.count_as_exists(predicate, &negated)) predicate = exists;
  MatchClause plain;
  plain.where = predicate;
  MatchClause* match = contains_subquery(predicate) ? match_of_predicate(*predicate, &draft_) : &plain;
  const SlotSet reads = slots_of(predicate, base.introduced);
  if (match == nullptr || negated || match->optional || reads.empty() ||
      !all_bound(reads, {base.nodes.begin(), base.nodes.end()}))
    return std::nullopt;

  std::vector<PathPattern*> patterns = match->patterns;
  for (const Slot slot : base.nodes) {
    auto* part = draft_.node<PatternPart>(PatternPart{.node = draft_.node<NodePattern>(NodePattern{.slot = slot})});
    patterns.push_back(draft_.node<PathPattern>(PathPattern{.parts = {part}}));
  }
  CandidatePattern found{make_query_graph(patterns, match->where, !match->repeatable_elements, s.bound, &draft_)};
  QueryGraph& g = found.graph;
  append_graph(copy_graph(base, draft_.arena()), &g);
  if (!g.last_edges.empty() || std::ranges::contains(g.edges, EdgeKind::kSelected, &GraphEdge::kind) ||
      planned_as_written(g))
    return std::nullopt;
  prepare_graph(&g, s);
  JoinOrder order(estimates_, draft_.catalog(), draft_.arena(), options_, {});
  found.plan = order.choose(g, state_of(s));
  if (const LeafChoice* scan = scan_for(node, found.plan.steps)) {
    std::optional<MatchState> other = order.start_at_other_key(g, state_of(s), *scan);
    if (!other || scan_for(node, other->steps) != nullptr) return std::nullopt;
    found.plan = *std::move(other);
  }
  return found;
}

// Binds only the node. A predicate that fails lets it pass, and is met again by the whole filter.
void MatchBuilder::emit_candidates(Candidates* candidates, Slot node, PlanStream* s) {
  const PlanStream argument = *s;
  for (CandidatePattern& pattern : *candidates) {
    PlanStream part = argument;
    MatchDone done{std::vector<bool>(pattern.graph.predicates.size()), std::vector<bool>(pattern.graph.edges.size())};
    filters(&pattern.graph, &done.predicates, &part, false);
    emit_steps(&pattern.graph, pattern.plan.steps, &done, &part);
    finish_graph(&pattern.graph, &done, &part);
    defer_all_errors(part.top, draft_.plan().slots);
    s->bound.insert(node);
    if (s->top == nullptr) {
      s->top = part.top;
      s->rows = part.rows;
      continue;
    }
    auto* both = draft_.node<PlanUnion>();
    both->left = s->top;
    both->right = part.top;
    both->left_slots = both->right_slots = both->slots = {node};
    draft_.place(s, both, s->rows + part.rows);
  }
  auto* distinct = draft_.node<PlanDistinct>();
  distinct->grouping = {{node, variable_of(node, draft_.arena())}};
  draft_.push(s, distinct, std::min(s->rows, estimates_.nodes_with(estimates_.labels_of(node))));
}

}  // namespace graft::cypher
