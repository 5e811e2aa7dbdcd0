#include "cypher/planner/rewrite/merge_matches.h"

#include <algorithm>

#include "cypher/planner/join_order/join_order.h"

namespace graft::cypher {
namespace {

MatchClause* plain_match(Clause* clause) {
  auto* match = clause->kind == ClauseKind::kMatch ? static_cast<MatchClause*>(clause) : nullptr;
  return match == nullptr || match->optional || !match->hints.empty() || match->patterns.empty() ? nullptr : match;
}

// The planner reads ahead in a MATCH unless a LIMIT follows that very clause.
bool ends_early(const Clause* clause) {
  if (clause->kind != ClauseKind::kWith && clause->kind != ClauseKind::kReturn) return false;
  const auto* projection = static_cast<const ProjectionClause*>(clause);
  return projection->limit != nullptr && projection->order.empty();
}

}  // namespace

void merge_matches(std::span<Clause* const> clauses, PlanDraft* draft) {
  MatchClause* first = plain_match(clauses[0]);
  if (first == nullptr || clauses.size() < 2 || plain_match(clauses[1]) == nullptr) return;
  if (has_volatile_call(first)) return;
  const QueryGraph own = make_query_graph(first->patterns, nullptr, true, {}, draft);
  const auto is_single = [](const GraphEdge& e) { return e.kind == EdgeKind::kSimple; };
  if (!own.last_edges.empty() || !std::ranges::all_of(own.edges, is_single)) return;
  SlotSet nodes(own.nodes.begin(), own.nodes.end());
  size_t edges = own.edges.size();
  for (size_t i = 1; i < clauses.size(); ++i) {
    MatchClause* next = plain_match(clauses[i]);
    if (next == nullptr || next->repeatable_elements != first->repeatable_elements ||
        (i + 1 < clauses.size() && ends_early(clauses[i + 1])))
      return;
    const QueryGraph g = make_query_graph(next->patterns, next->where, true, {}, draft);
    edges += g.edges.size();
    const bool connected = std::ranges::any_of(g.nodes, [&](Slot node) { return nodes.contains(node); });
    if (!connected || g.edges.empty() || edges > kExactEdges || !may_be_matched_early(g, draft->plan().slots)) return;
    nodes.insert(g.nodes.begin(), g.nodes.end());
    for (const GraphEdge& e : g.edges) draft->note_clause(e.slot, static_cast<int>(i));
    first->patterns.insert(first->patterns.end(), next->patterns.begin(), next->patterns.end());
    if (next->where != nullptr)
      first->where =
          first->where ? make_expr(ExprKind::kAnd, {first->where, next->where}, draft->arena()) : next->where;
    next->patterns.clear();
    next->where = nullptr;
  }
}

}  // namespace graft::cypher
