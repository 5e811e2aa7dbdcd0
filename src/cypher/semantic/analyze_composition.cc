// NEXT, WHEN and UNION in braces become a plain list of clauses, which is all that the planner knows:
//
//   ... RETURN x NEXT B           ... WITH x B
//   ... CREATE () NEXT B          ... CREATE () WITH count(*) B
//   ... RETURN x NEXT A UNION B   ... WITH collect([x]) AS t CALL (t) { UNWIND t ... A UNION UNWIND t ... B } RETURN
//   ... WHEN c THEN A ELSE B      CALL (*) {
//                                   UNWIND [CASE WHEN c THEN 0 ELSE 1 END] AS i
//                                   CALL (*) { FILTER i = 0 CALL (*) { A } RETURN ... UNION ALL FILTER i = 1 ... }
//                                 RETURN ... } RETURN ...
//
// So each part of a UNION gets the whole table, while WHEN decides and runs for each row by itself. The added clauses
// are made with their slots, and their own variables never enter a scope.

#include <algorithm>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "cypher/semantic/analyzer_impl.h"
#include "cypher/semantic/tugraph_syntax.h"

namespace graft::cypher {
namespace {

template <class T, class... Arguments>
T* added_clause(Arena* arena, Position position, Arguments... arguments) {
  T* clause = arena->make<T>(arguments...);
  clause->position = position;
  return clause;
}

ProjectionItem added_item(Expr* expression, const std::string& name, Slot slot) {
  return {expression, name, true, expression->position, slot};
}

bool is_imported(const Scope& fixed, const Scope::value_type& variable) {
  const auto found = fixed.find(variable.first);
  return found != fixed.end() && found->second.slot == variable.second.slot;
}

std::set<std::string> names_returned(const SingleQuery& part) {
  std::set<std::string> names;
  if (const ProjectionClause* result = result_of(part.clauses)) {
    for (const ProjectionItem& item : result->items) names.insert(item.name);
  }
  return names;
}

}  // namespace

Expr* Analyzer::make(ExprKind kind, Position position, std::vector<Expr*> children) {
  Expr* e = arena_->make<Expr>();
  e->kind = kind;
  e->position = position;
  e->children = std::move(children);
  return e;
}

Expr* Analyzer::reference(Slot slot, Position position) {
  Expr* e = make(ExprKind::kVariable, position);
  e->slot = slot;
  e->name = out_.slots[static_cast<size_t>(slot)].name;
  return e;
}

Expr* Analyzer::integer(size_t value, Position position) {
  Expr* e = make(ExprKind::kLiteral, position);
  e->literal = graph::Value::integer(static_cast<int64_t>(value));
  return e;
}

void Analyzer::append_part(SingleQuery* part, QueryRole end, Chain* chain) {
  // Only a whole statement may end with CALL ... YIELD.
  const QueryRole inner_end = end == QueryRole::kStatement ? QueryRole::kCall : end;
  if (!part->branches.empty()) return append_conditional(*part, inner_end, chain);
  for (size_t i = 0; i < part->steps.size(); ++i) {
    if (i > 0) pass_to_next(chain);
    append_step(part->steps[i], i + 1 == part->steps.size() ? inner_end : QueryRole::kCall, chain);
  }
  if (!part->steps.empty()) return;
  check_order(*part, chain->role);
  check_end(*part, end);
  part->clauses[0]->kind == ClauseKind::kUse ? append_used(*part, chain) : append_clauses(*part, chain);
}

void Analyzer::append_clauses(const SingleQuery& part, Chain* chain) {
  const bool standalone = out_.standalone_call && chain->role == QueryRole::kStatement;
  for (Clause* c : part.clauses) {
    if (c->kind == ClauseKind::kMatch && c->as<MatchClause>().search != nullptr) {
      append_search(&c->as<MatchClause>(), chain);
      continue;
    }
    if (c->kind == ClauseKind::kWith || c->kind == ClauseKind::kReturn) {
      if (Clause* grouping = split_grouping(&c->as<ProjectionClause>(), &chain->scope, chain->fixed))
        chain->clauses.push_back(grouping);
    }
    clause(c, &chain->scope, chain->fixed, standalone);
    chain->clauses.push_back(c);
  }
}

void Analyzer::append_step(Query* step, QueryRole end, Chain* chain) {
  if (step->parts.size() == 1) return append_part(step->parts[0], end, chain);
  const Slot rows = chain->one_row ? kNoSlot : collect_rows(chain);
  for (SingleQuery* part : step->parts) {
    WorkMeter::steps(chain->scope.size());
    Chain arm{{}, chain->fixed, chain->fixed, chain->role, chain->one_row};
    if (rows != kNoSlot) unwind_rows(rows, chain->scope, &arm);
    append_part(part, end, &arm);
    check_in_transactions(arm.clauses, chain->role, "a UNION");
    part->clauses = std::move(arm.clauses);
  }
  union_columns(step);
  append_call(step, end, chain);
}

void Analyzer::pass_to_next(Chain* chain) {
  ProjectionClause* result = result_of(chain->clauses);
  chain->one_row = result == nullptr;
  if (result == nullptr) {
    const Position position = chain->clauses.back()->position;
    auto* all = added_clause<ProjectionClause>(arena_, position, ClauseKind::kWith);
    all->items.push_back(added_item(make(ExprKind::kCountStar, position), "", new_slot("")));
    chain->clauses.push_back(all);
    chain->scope = chain->fixed;
    return;
  }
  result->kind = ClauseKind::kWith;
  for (const ProjectionItem& item : result->items) {
    if (!item.has_alias && item.expression->kind != ExprKind::kVariable)
      fail("Expression in RETURN followed by NEXT must be aliased (use AS)", item.alias_position);
    if (chain->fixed.contains(item.name))
      fail("Variable `" + item.name + "` already declared in outer scope", item.alias_position,
           ErrorDetail::kRedeclaredVariable);
  }
}

// Makes the table one row, with the list of all its rows in the returned slot.
Slot Analyzer::collect_rows(Chain* chain) {
  const Position position = chain->clauses.back()->position;
  Expr* row = make(ExprKind::kList, position);
  for (const auto& column : chain->scope) {
    if (!is_imported(chain->fixed, column)) row->children.push_back(reference(column.second.slot, position));
  }
  Expr* rows = make(ExprKind::kFunction, position, {row});
  rows->name = "collect";
  rows->function = builtin_function(rows->name);
  auto* with = added_clause<ProjectionClause>(arena_, position, ClauseKind::kWith);
  with->items.push_back(added_item(rows, "", new_slot("")));
  chain->clauses.push_back(with);
  return with->items[0].slot;
}

// The reverse of collect_rows(). columns: the scope in which that was done.
void Analyzer::unwind_rows(Slot rows, const Scope& columns, Chain* chain) {
  const Position position;
  auto* unwind = added_clause<UnwindClause>(arena_, position);
  unwind->list = reference(rows, position);
  unwind->slot = new_slot("");
  auto* with = added_clause<ProjectionClause>(arena_, position, ClauseKind::kWith);
  for (const auto& column : columns) {
    if (is_imported(chain->fixed, column)) continue;
    Expr* value =
        make(ExprKind::kIndex, position, {reference(unwind->slot, position), integer(with->items.size(), position)});
    with->items.push_back(added_item(value, column.first, new_slot(column.first)));
    chain->scope[column.first] = {with->items.back().slot, column.second.type};
  }
  chain->clauses.insert(chain->clauses.end(), {unwind, with});
}

void Analyzer::append_conditional(const SingleQuery& part, QueryRole end, Chain* chain) {
  const Position position = part.branches[0].position;
  Expr* choice = make(ExprKind::kCase, position);
  auto* choose = added_clause<UnwindClause>(arena_, position);
  choose->list = make(ExprKind::kList, position, {choice});
  choose->slot = new_slot("");
  Query* all = arena_->make<Query>();
  all->position = position;
  const Scope imported = chain->scope;
  for (const ConditionalBranch& branch : part.branches) {
    WorkMeter::steps(imported.size());
    const size_t number = all->parts.size();
    choice->has_default = branch.condition == nullptr;
    if (branch.condition != nullptr) {
      predicate(branch.condition, imported, "WHEN");
      choice->children.push_back(branch.condition);
    }
    choice->children.push_back(integer(number, position));

    Chain body{{}, imported, imported, chain->role};
    append_part(branch.body, end, &body);
    check_in_transactions(body.clauses, chain->role, "a branch of WHEN");
    branch.body->clauses = std::move(body.clauses);
    if (names_returned(*branch.body) != names_returned(*part.branches[0].body))
      fail("All branches of WHEN must return the same column names, or none of them may return", branch.position);
    Query* inner = arena_->make<Query>();
    inner->position = branch.position;
    inner->parts = {branch.body};
    union_columns(inner);

    auto* filter = added_clause<ProjectionClause>(arena_, branch.position, ClauseKind::kWith);
    filter->where = make(ExprKind::kEqual, position, {reference(choose->slot, position), integer(number, position)});
    Chain arm{{filter}, {}, imported, chain->role};
    append_call(inner, end, &arm);
    all->parts.push_back(arena_->make<SingleQuery>());
    all->parts.back()->clauses = std::move(arm.clauses);
  }
  all->union_all.assign(all->parts.size() - 1, true);
  all->union_positions.assign(all->union_all.size(), position);
  union_columns(all);
  // Inside a call, the conditions see what the branches have written for earlier rows
  Chain row{{choose}, {}, imported, chain->role};
  append_call(all, end, &row);
  Query* for_row = arena_->make<Query>();
  for_row->position = position;
  for_row->parts = {arena_->make<SingleQuery>()};
  for_row->parts[0]->clauses = std::move(row.clauses);
  union_columns(for_row);
  append_call(for_row, end, chain);
}

// Appends CALL (*) { q } and a RETURN of q's columns. `q` must already be analysed.
void Analyzer::append_call(Query* q, QueryRole end, Chain* chain) {
  for (SingleQuery* part : q->parts) {
    if (procedures_.dialect() == Dialect::kTuGraph) rewrite_tugraph_dialect(part, q, arena_);
  }
  auto* call = added_clause<CallSubqueryClause>(arena_, q->position);
  call->has_scope = true;
  call->keeps_rows = end == QueryRole::kExists;
  call->query = q;
  chain->clauses.push_back(call);
  chain->scope = chain->fixed;
  if (result_of(q->parts[0]->clauses) == nullptr) return;
  auto* result = added_clause<ProjectionClause>(arena_, q->position, ClauseKind::kReturn);
  for (size_t i = 0; i < q->columns.size(); ++i) {
    result->items.push_back(added_item(reference(q->slots[i], q->position), q->columns[i], q->slots[i]));
    chain->scope[q->columns[i]] = {q->slots[i], Type{}};
  }
  chain->clauses.push_back(result);
}

}  // namespace graft::cypher
