// EXISTS as a semi-join: a pattern that shares one node with the outer rows is matched once, from wherever it is
// cheapest, and each row only looks its node up. PlanRewriter chooses between that and a run for each row.

#include <algorithm>
#include <limits>

#include "cypher/planner/match_builder.h"

namespace graft::cypher {
namespace {

// The subquery's only clause, if that is a MATCH without hints. Else null.
const MatchClause* sole_match(const Query& query) {
  const std::vector<Clause*>& clauses = query.parts[0]->clauses;
  if (query.parts.size() != 1 || clauses.size() != 1 || clauses[0]->kind != ClauseKind::kMatch) return nullptr;
  const auto* match = &clauses[0]->as<MatchClause>();
  return match->optional || !match->hints.empty() ? nullptr : match;
}

}  // namespace

void MatchBuilder::offer_semi_join(const Expr& exists, const PlanStream& s, PlanApply* apply) {
  if (!draft_.uses(Optimisation::kSubqueries) || !estimates_.fixed_graph() || exists.arguments.size() != 1) return;
  const Slot key = exists.arguments[0];
  const MatchClause* match = exists.query != nullptr ? sole_match(*exists.query) : nullptr;
  if (match == nullptr && exists.pattern == nullptr) return;
  Expr* where = match != nullptr ? match->where : exists.children.empty() ? nullptr : exists.children[0];
  QueryGraph g = make_query_graph(match != nullptr ? match->patterns : std::vector{exists.pattern}, where,
                                  match == nullptr || !match->repeatable_elements, {}, &draft_);
  const auto has_key = [&](const GraphEdge& e) { return e.from == key || e.to == key; };
  if (!may_be_matched_early(g, draft_.plan().slots) || std::ranges::none_of(g.edges, has_key)) return;
  PlanStream alone;
  match_graph(&g, nullptr, &alone);
  apply->key = key;
  apply->instead = alone.top;
  apply->runs = options_.shake % 2 == 1 ? std::numeric_limits<double>::infinity() : s.rows * s.runs;
}

}  // namespace graft::cypher
