// Plans the clauses whose rows go to a procedure that writes row by row. As in Neo4j, those clauses see the changes
// that the procedure has made for earlier rows, so that "is it there yet?" gets a true answer.
//
// A pattern finds all matches of one input row before the first call for that row. A search therefore never meets the
// entities that its own matches cause to be created, and the result does not depend on the order of the joins.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/plan/graph_access.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/merge_matches.h"
#include "cypher/planner/rewrite/predicate_pushdown.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

const ProcedureInfo* procedure_called_by(const Clause& clause, const ProcedureRegistry& procedures) {
  if (clause.kind != ClauseKind::kCallProcedure) return nullptr;
  return procedures.find(clause.as<CallProcedureClause>().name);
}

bool contains_row_procedure(const Clause& clause, const ProcedureRegistry& procedures) {
  WorkMeter::steps(1);
  if (const ProcedureInfo* procedure = procedure_called_by(clause, procedures)) return is_row_procedure(*procedure);
  if (clause.kind != ClauseKind::kCallSubquery) return false;
  return std::ranges::any_of(clause.as<CallSubqueryClause>().query->parts, [&](const SingleQuery* part) {
    return std::ranges::any_of(part->clauses, [&](const Clause* c) { return contains_row_procedure(*c, procedures); });
  });
}

bool takes_one_row_at_a_time(const Clause& clause, const ProcedureRegistry& procedures) {
  if (const ProcedureInfo* procedure = procedure_called_by(clause, procedures))
    return procedure->mode == ProcedureMode::kRead || is_row_procedure(*procedure);
  if (clause.kind == ClauseKind::kCallSubquery) return clause.as<CallSubqueryClause>().in_transactions == nullptr;
  if (clause.kind != ClauseKind::kWith) return clause.kind != ClauseKind::kLoadCsv && clause.kind != ClauseKind::kShow;
  const auto& with = clause.as<ProjectionClause>();
  return !with.distinct && with.order.empty() && with.skip == nullptr && with.limit == nullptr &&
         std::ranges::none_of(with.items, contains_aggregation, &ProjectionItem::expression);
}

bool is_mandatory_match(const Clause* clause) {
  return clause->kind == ClauseKind::kMatch && !clause->as<MatchClause>().optional;
}

void add_subqueries_within(const Expr* e, std::vector<const Expr*>* out) {
  if (e == nullptr) return;
  if (e->pattern != nullptr || e->query != nullptr) return out->push_back(e);
  for (const Expr* child : e->children) add_subqueries_within(child, out);
}

// Returns the conjuncts of WHERE that are tested again just before the call for a match. They are those about the
// pattern's only new node, about a relationship, or about several nodes. Neo4j may test a conjunct about one node of
// several just once for all matches of that node, and applications rely on getting all those matches.
std::vector<Expr*> prepare_second_tests(MatchClause* match, const SlotSet& bound, PlanDraft* draft) {
  SlotSet nodes, relationships, lists;
  for (const PathPattern* path : match->patterns) {
    lists.insert(path->slot);
    for (const PatternPart* part : path->parts) {
      if (part->node != nullptr && !bound.contains(part->node->slot)) nodes.insert(part->node->slot);
      if (part->relationship != nullptr)
        (part->relationship->var_length ? lists : relationships).insert(part->relationship->slot);
      for (const auto& group : part->groups) lists.insert(group.second);
    }
  }
  const auto is_correlated = [&](const Expr* e) {
    return !slots_of(e, nodes).empty() || !slots_of(e, relationships).empty();
  };
  std::vector<Expr*> conjuncts, tests;
  split_conjunction(match->where, &conjuncts);
  for (Expr*& e : conjuncts) {
    if (!is_correlated(e) || has_volatile_call(e) || !slots_of(e, lists).empty()) continue;
    if (slots_of(e, relationships).empty() && slots_of(e, nodes).size() == 1 && nodes.size() > 1) continue;
    std::vector<const Expr*> subqueries;
    add_subqueries_within(e, &subqueries);
    if (!subqueries.empty()) {
      if (std::ranges::none_of(subqueries, is_correlated)) continue;
      // Two filters can share the plan of a subquery, but a SemiApply would take that plan over and rewrite it.
      Expr* yes = make_expr(ExprKind::kLiteral, {}, draft->arena());
      yes->literal = graph::Value::boolean(true);
      e = make_expr(ExprKind::kEqual, {make_expr(ExprKind::kAnd, {e, yes}, draft->arena()), yes}, draft->arena());
    }
    tests.push_back(e);
  }
  if (!tests.empty())
    match->where = conjuncts.size() == 1 ? conjuncts[0] : make_expr(ExprKind::kAnd, conjuncts, draft->arena());
  return tests;
}

}  // namespace

std::vector<bool> PlanBuilder::find_procedure_inputs(std::span<Clause* const> clauses) const {
  std::vector<bool> inputs(clauses.size());
  for (size_t i = clauses.size(); i-- > 1;) {
    inputs[i - 1] = (inputs[i] || contains_row_procedure(*clauses[i], procedures_)) &&
                    takes_one_row_at_a_time(*clauses[i], procedures_);
  }
  return inputs;
}

size_t PlanBuilder::procedure_input(std::span<Clause* const> clauses, PlanStream* s, const SlotSet& fixed) {
  const Clause& first = *clauses[0];
  const ProcedureInfo* procedure = procedure_called_by(first, procedures_);
  const bool calls_read =
      procedure != nullptr ? procedure->mode == ProcedureMode::kRead : first.kind == ClauseKind::kPart;
  const auto matches = static_cast<size_t>(std::ranges::find_if_not(clauses, is_mandatory_match) - clauses.begin());
  const PlanNode* const input = s->top;
  between_updates_ = false;  // a join within the plan for one row holds up no update
  following_clauses_ = {};
  if (matches > 0) matches_before_procedure(clauses, matches, s, fixed);
  else if (input != nullptr && calls_read) read_for_each_row(s, [&](PlanStream* rows) { clause(first, rows, fixed); });
  else clause(first, s, fixed);
  for (PlanNode* n = s->top; n != input && has_trait(*n, OperatorTraits::kPerRow); n = n->left)
    n->before_procedure = true;
  return std::max<size_t>(matches, 1);
}

// Like Neo4j, this treats neighbouring MATCH clauses and the filters of the WITH clauses behind them as one pattern.
void PlanBuilder::matches_before_procedure(std::span<Clause* const> clauses, size_t matches, PlanStream* s,
                                           const SlotSet& fixed) {
  size_t end = matches;
  while (end < clauses.size() && clauses[end]->kind == ClauseKind::kWith) ++end;
  std::vector<Expr*> tests;
  std::vector<Clause*> patterns;
  SlotSet bound = s->bound;
  for (size_t i = 0; i < matches; ++i) {
    auto* match = &clauses[i]->as<MatchClause>();
    push_down_predicates(clauses.subspan(i, end - i), bound, &draft_);
    if (i + 1 == matches) tests = prepare_second_tests(match, bound, &draft_);
    else bound.merge(make_query_graph(match->patterns, nullptr, true, bound, &draft_).introduced);
    patterns.push_back(match);
  }
  read_for_each_row(s, [&](PlanStream* rows) {
    for (size_t i = 0; i < patterns.size(); ++i) {
      merge_matches(&patterns, i, rows->bound, estimates_, &draft_);
      following_clauses_ = {};
      clause(*patterns[i], rows, fixed);
    }
  });
  if (tests.empty()) return;
  auto* again = draft_.node<PlanFilter>();
  for (Expr* test : tests) {
    // A match stays if its test fails now, as it does when the procedure has deleted one of the entities.
    again->predicates.push_back(draft_.arena()->make<Expr>(*lower(test, *s)));
    again->predicates.back()->defers_errors = true;
  }
  draft_.push(s, again, s->rows);
}

// EagerAnalysis ends the right side of the Apply with a barrier. A read without input rows gets its barrier here.
void PlanBuilder::read_for_each_row(PlanStream* s, const std::function<void(PlanStream*)>& plan_read) {
  if (s->top == nullptr) {
    plan_read(s);
    auto* barrier = draft_.node<PlanEager>();
    barrier->reason = "a procedure may change what the pattern reads";
    return draft_.push(s, barrier, s->rows);
  }
  PlanStream inner;
  inner.bound = s->bound;
  inner.runs = s->runs * s->rows;
  inner.outer = s->top;
  plan_read(&inner);
  auto* apply = draft_.node<PlanApply>(PlanOp::kApply);
  apply->left = s->top;
  apply->right = draft_.leaf_or_top(&inner);
  s->bound = inner.bound;
  draft_.place(s, apply, s->rows * inner.rows);
}

}  // namespace graft::cypher
