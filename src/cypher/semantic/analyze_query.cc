#include <algorithm>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "cypher/procedures/registry.h"
#include "cypher/semantic/analyzer_impl.h"
#include "cypher/semantic/tugraph_syntax.h"

namespace graft::cypher {

Analysis analyze(Statement* statement, Arena* arena, const ProcedureRegistry& procedures, IsOwnGraph is_own) {
  return Analyzer(arena, procedures, std::move(is_own)).run(statement);
}

Analysis Analyzer::run(Statement* statement) {
  statement_ = statement;
  written_uses_ = statement->used_databases;
  language_ = statement->language;
  only_cypher5_ = statement->only_cypher5;
  if (statement->command) {
    command(statement->command);
  } else {
    const auto& parts = statement->query->parts;
    out_.standalone_call =
        parts.size() == 1 && parts[0]->clauses.size() == 1 && parts[0]->clauses[0]->kind == ClauseKind::kCallProcedure;
    query(statement->query, Scope{}, QueryRole::kStatement);
  }
  if (out_.addressed_database && out_.effects.empty() && effects_under_use_.empty())
    statement->used_databases = {*out_.addressed_database};
  out_.effects.add(out_.addressed_effects);
  out_.effects_outside_use = out_.effects;
  if (!out_.parts.empty() && out_.parts.front().leading && out_.effects.uses_graph()) {
    fail("A USE that computes its graph covers only its own query. Give each step and each arm of a UNION a USE",
         statement->query->position);
  }
  out_.effects.add(effects_under_use_);
  return std::move(out_);
}

void Analyzer::fail(std::string message, Position position, ErrorDetail detail) {
  throw QueryError{ErrorCode::kSyntax, std::move(message), position, std::nullopt, detail};
}

Slot Analyzer::new_slot(const std::string& name, SlotKind kind) {
  const Slot slot = static_cast<Slot>(out_.slots.size());
  out_.slots.push_back({name.empty() ? "anon_" + std::to_string(slot) : name, kind, name.empty()});
  return slot;
}

void Analyzer::declare(Scope* scope, const std::string& name, Slot slot, Type type, Position position) {
  if (!scope->emplace(name, VariableInfo{slot, type}).second)
    fail("Variable `" + name + "` already declared", position, ErrorDetail::kRedeclaredVariable);
}

// ---- Queries ------------------------------------------------------------------------------------------------------

void Analyzer::query(Query* q, const Scope& fixed, QueryRole role, const Scope* outer) {
  for (SingleQuery* part : q->parts) {
    Scope initial = outer == nullptr ? Scope{} : importing_with(*part, *outer);
    initial.insert(fixed.begin(), fixed.end());
    single_query(part, std::move(initial), fixed, role, q);
  }
  union_columns(q);
}

ProjectionClause* result_of(const std::vector<Clause*>& clauses) {
  Clause* last = clauses.back();
  return last->kind == ClauseKind::kReturn ? &last->as<ProjectionClause>() : nullptr;
}

namespace {

std::vector<std::string> column_names(const SingleQuery& part) {
  std::vector<std::string> out;
  if (const ProjectionClause* result = result_of(part.clauses)) {
    for (const ProjectionItem& item : result->items) out.push_back(item.name);
  }
  return out;
}

}  // namespace

void Analyzer::union_columns(Query* q) {
  for (size_t i = 1; i < q->union_all.size(); ++i) {
    if (q->union_all[i] != q->union_all[0]) fail("Invalid combination of UNION and UNION ALL", q->union_positions[i]);
  }
  if (const ProjectionClause* result = result_of(q->parts[0]->clauses)) {
    for (const ProjectionItem& item : result->items) {
      q->columns.push_back(item.name);
      q->slots.push_back(item.slot);
    }
  }
  if (q->parts.size() == 1) return;
  for (size_t i = 1; i < q->parts.size(); ++i) {
    std::vector<std::string> names = column_names(*q->parts[i]), first = q->columns;
    std::sort(names.begin(), names.end());
    std::sort(first.begin(), first.end());
    if (names != first)
      fail("All sub queries in an UNION must have the same return column names", q->union_positions[i - 1],
           ErrorDetail::kDifferentColumns);
  }
  for (size_t i = 0; i < q->slots.size(); ++i) q->slots[i] = new_slot(q->columns[i]);
}

void Analyzer::single_query(SingleQuery* part, Scope scope, const Scope& fixed, QueryRole role, Query* whole) {
  const char* within = whole->parts.size() > 1 ? "a UNION" : nullptr;
  check_in_transactions(part->clauses, role, within);
  Chain chain{{}, std::move(scope), fixed, role};
  const bool composed = part->clauses.empty();
  append_part(part, role, &chain);
  part->clauses = std::move(chain.clauses);
  if (composed) check_in_transactions(part->clauses, role, within);
  const bool standalone = out_.standalone_call && role == QueryRole::kStatement;
  if (procedures_.dialect() == Dialect::kTuGraph) rewrite_tugraph_dialect(part, whole, arena_);
  // CALL { } that returns nothing or EXISTS { } without RETURN: no columns
  if (standalone) {
    CallProcedureClause* call = &part->clauses[0]->as<CallProcedureClause>();
    if (call->yields.empty()) return;
    ProjectionClause* result = arena_->make<ProjectionClause>(ClauseKind::kReturn);
    result->position = call->position;
    for (const YieldItem& y : call->yields) {
      ProjectionItem item;
      item.expression = arena_->make<Expr>();
      item.expression->kind = ExprKind::kVariable;
      item.expression->name = item.name = y.name;
      item.expression->slot = item.slot = y.slot;
      result->items.push_back(item);
    }
    part->clauses.push_back(result);
  }
}

namespace {

bool is_update(ClauseKind kind) {
  return kind == ClauseKind::kCreate || kind == ClauseKind::kMerge || kind == ClauseKind::kSet ||
         kind == ClauseKind::kRemove || kind == ClauseKind::kDelete || kind == ClauseKind::kForeach;
}

const char* clause_name(const Clause& c) {
  switch (c.kind) {
    case ClauseKind::kUse:
    case ClauseKind::kPart: return "USE";
    case ClauseKind::kMatch: return c.as<MatchClause>().optional ? "OPTIONAL MATCH" : "MATCH";
    case ClauseKind::kUnwind: return "UNWIND";
    case ClauseKind::kWith: {
      const auto spelling = c.as<ProjectionClause>().spelling;
      return spelling == ProjectionClause::kLet ? "LET" : spelling == ProjectionClause::kFilter ? "FILTER" : "WITH";
    }
    case ClauseKind::kReturn: return "RETURN";
    case ClauseKind::kCreate: return "CREATE";
    case ClauseKind::kInsert: return "INSERT";
    case ClauseKind::kMerge: return "MERGE";
    case ClauseKind::kSet: return "SET";
    case ClauseKind::kRemove: return "REMOVE";
    case ClauseKind::kDelete: return "DELETE";
    case ClauseKind::kForeach: return "FOREACH";
    case ClauseKind::kCallProcedure:
    case ClauseKind::kCallSubquery: return "CALL";
    case ClauseKind::kLoadCsv: return "LOAD CSV";
    case ClauseKind::kShow: return "YIELD";
    case ClauseKind::kFinish: return "FINISH";
  }
  return "";
}

bool returns_rows(const SingleQuery& part) {
  if (!part.steps.empty()) return returns_rows(*part.steps.back()->parts[0]);
  return part.branches.empty() ? result_of(part.clauses) != nullptr : returns_rows(*part.branches[0].body);
}

}  // namespace

void Analyzer::check_order(const SingleQuery& part, QueryRole role) {
  const Clause* update = nullptr;
  for (size_t i = 0; i < part.clauses.size(); ++i) {
    const Clause& c = *part.clauses[i];
    const bool last = i + 1 == part.clauses.size();
    if ((c.kind == ClauseKind::kReturn || c.kind == ClauseKind::kFinish) && !last) {
      fail(std::string(clause_name(c)) + " can only be used at the end of the query", part.clauses[i + 1]->position);
    }
    if (c.kind == ClauseKind::kUse && i != 0)
      fail(
          "USE clause must be either the first clause in a (sub-)query or preceded by an importing WITH clause in a "
          "sub-query",
          c.position);
    if (c.kind == ClauseKind::kShow) check_show_place(part, i, role);
    if (update && only_cypher5_ &&
        (c.kind == ClauseKind::kMatch || c.kind == ClauseKind::kUnwind || c.kind == ClauseKind::kLoadCsv ||
         c.kind == ClauseKind::kCallProcedure)) {
      fail(std::string("WITH is required between ") + clause_name(*update) + " and " + clause_name(c), c.position);
    }
    if (is_update(c.kind)) {
      update = &c;
      if (role == QueryRole::kExists || role == QueryRole::kCollect)
        fail("A subquery expression cannot contain any updating clauses", c.position);
    }
    if (c.kind == ClauseKind::kWith) update = nullptr;
  }
}

// CALL { } IN TRANSACTIONS commits by itself, so it cannot be nested in queries that do not.
void Analyzer::check_in_transactions(const std::vector<Clause*>& clauses, QueryRole role, const char* within) {
  const std::string what = "CALL { ... } IN TRANSACTIONS";
  bool written = false;
  for (const Clause* c : clauses) {
    written |= is_update(c->kind);
    if (c->kind != ClauseKind::kCallSubquery || !c->as<CallSubqueryClause>().in_transactions) continue;
    if (role == QueryRole::kCall && inside_transactions_) fail("Nested " + what + " is not supported", c->position);
    if (role == QueryRole::kCall) fail(what + " nested in a regular CALL is not supported", c->position);
    if (role != QueryRole::kStatement) fail(what + " in a subquery expression is not supported", c->position);
    if (within) fail(what + " in " + within + " is not supported", c->position);
    if (written) fail(what + " after a write clause is not supported", c->position);
  }
}

void Analyzer::check_end(const SingleQuery& part, QueryRole role) {
  const Clause& last = *part.clauses.back();
  if (role == QueryRole::kCollect && last.kind != ClauseKind::kReturn)
    fail("A Collect subquery must end with a RETURN of exactly one column", last.position);
  if (last.kind == ClauseKind::kReturn || last.kind == ClauseKind::kFinish || is_update(last.kind) ||
      role == QueryRole::kExists)
    return;
  if (last.kind == ClauseKind::kCallSubquery && !returns_rows(*last.as<CallSubqueryClause>().query->parts[0])) return;
  if (last.kind == ClauseKind::kCallProcedure) {
    const CallProcedureClause& call = last.as<CallProcedureClause>();
    const bool standalone = part.clauses.size() == 1 && role == QueryRole::kStatement;
    if (standalone || !call.has_yield) return;  // a procedure without results
  }
  fail(std::string("Query cannot conclude with ") + clause_name(last) +
           " (must be a RETURN clause, a FINISH clause, an update clause, a unit subquery call, or a procedure call "
           "with no YIELD)",
       last.position);
}

// ---- Clauses ------------------------------------------------------------------------------------------------------

void Analyzer::clause(Clause* c, Scope* scope, const Scope& fixed, bool standalone) {
  WorkMeter::steps(scope->size());
  if (is_update(c->kind) || c->kind == ClauseKind::kInsert)
    out_.effects.add({Effect::kReadsGraph, Effect::kWritesGraph});
  switch (c->kind) {
    case ClauseKind::kUse:
    case ClauseKind::kPart: return;
    case ClauseKind::kMatch: return match(&c->as<MatchClause>(), scope);
    case ClauseKind::kUnwind: return unwind(&c->as<UnwindClause>(), scope);
    case ClauseKind::kWith:
    case ClauseKind::kReturn: return projection(&c->as<ProjectionClause>(), scope, fixed);
    case ClauseKind::kCreate:
    case ClauseKind::kInsert: return create(c->as<CreateClause>().patterns, scope);
    case ClauseKind::kMerge: return merge(&c->as<MergeClause>(), scope);
    case ClauseKind::kSet: return set_items(&c->as<SetClause>().items, *scope);
    case ClauseKind::kRemove: return set_items(&c->as<RemoveClause>().items, *scope);
    case ClauseKind::kDelete: return delete_clause(&c->as<DeleteClause>(), *scope);
    case ClauseKind::kForeach: return foreach_clause(&c->as<ForeachClause>(), *scope, fixed);
    case ClauseKind::kCallProcedure: return call_procedure(&c->as<CallProcedureClause>(), scope, standalone);
    case ClauseKind::kCallSubquery: return call_subquery(&c->as<CallSubqueryClause>(), scope);
    case ClauseKind::kLoadCsv: return load_csv(&c->as<LoadCsvClause>(), scope);
    case ClauseKind::kShow: return show(c->as<ShowClause>().command, scope, fixed);
    case ClauseKind::kFinish: return;
  }
}

void Analyzer::match(MatchClause* c, Scope* scope) {
  read_patterns(c->patterns, scope, true, c->repeatable_elements);
  if (c->where) predicate(c->where, *scope, "WHERE");
  for (const Hint& hint : c->hints) check_hint(hint, *c, *scope);
}

void Analyzer::unwind(UnwindClause* c, Scope* scope) {
  const Type type = plain(c->list, *scope, "UNWIND");
  c->slot = new_slot(c->variable);
  declare(scope, c->variable, c->slot, type_of(type.mask == kListMask ? type.element : kAnyMask), c->variable_position);
}

void Analyzer::create(const std::vector<PathPattern*>& patterns, Scope* scope) {
  for (PathPattern* path : patterns) {
    resolve_before(path, *scope, false);
    written_path(path, scope, false);
  }
}

void Analyzer::merge(MergeClause* c, Scope* scope) {
  resolve_before(c->pattern, *scope, true);
  written_path(c->pattern, scope, true);
  set_items(&c->on_create, *scope);
  set_items(&c->on_match, *scope);
}

void Analyzer::note_change_inside(const Expr* target, const Scope& scope) {
  for (const Expr* e = target; e->kind == ExprKind::kProperty || e->kind == ExprKind::kIndex; e = e->children[0]) {
    const Expr& base = *e->children[0];
    const auto variable = base.kind == ExprKind::kVariable ? scope.find(base.name) : scope.end();
    if (variable != scope.end() && (variable->second.type.mask & (kMapMask | kListMask)) == 0)
      out_.changed_inside = base.name + (e->kind == ExprKind::kProperty ? "." + e->name : "[...]");
  }
}

void Analyzer::set_items(std::vector<SetItem>* items, const Scope& scope) {
  for (SetItem& item : *items) {
    const Type target = plain(item.target, scope, "SET");
    note_change_inside(item.target, scope);
    const bool of_map = item.kind == SetItemKind::kProperty || item.kind == SetItemKind::kDynamicProperty;
    const bool may_be_inside = item.target->kind == ExprKind::kProperty || item.target->kind == ExprKind::kIndex;
    const TypeMask holders = kNodeMask | kRelationshipMask | (may_be_inside ? TypeMask{kMapMask} : TypeMask{0});
    require(target, item.kind == SetItemKind::kLabels ? TypeMask{kNodeMask} : holders, item.target);
    if (item.key_expression) require(plain(item.key_expression, scope, "SET"), kStringMask, item.key_expression);
    if (item.value) {
      const Type value = plain(item.value, scope, "SET");
      if (!of_map) require(value, kMapMask | kNodeMask | kRelationshipMask, item.value);
    }
    for (Expr* label : item.dynamic_labels) require(plain(label, scope, "SET"), kStringMask | kListMask, label);
  }
}

void Analyzer::delete_clause(DeleteClause* c, const Scope& scope) {
  for (Expr* e : c->expressions) {
    if (e->kind == ExprKind::kHasLabels)
      fail("DELETE doesn't support removing labels from a node. Try REMOVE.", e->children[0]->position);
    require(plain(e, scope, "DELETE"), kNodeMask | kRelationshipMask | kPathMask, e);
  }
}

void Analyzer::foreach_clause(ForeachClause* c, const Scope& scope, const Scope& fixed) {
  const Type type = plain(c->list, scope, "FOREACH");
  Scope inner = scope;
  c->slot = new_slot(c->variable);
  inner[c->variable] = {
      c->slot, type_of(type.mask == kListMask ? type.element : kAnyMask)};  // may hide another variable of that name
  for (Clause* body : c->body) clause(body, &inner, fixed, false);
}

void Analyzer::load_csv(LoadCsvClause* c, Scope* scope) {
  out_.effects.add({Effect::kLoadsFiles});
  require(plain(c->url, *scope, "LOAD CSV"), kStringMask, c->url);
  c->slot = new_slot(c->variable);
  c->line_slot = new_slot(kLineVariable);
  c->file_slot = new_slot(kFileVariable);
  (*scope)[kLineVariable] = {c->line_slot, type_of(kIntegerMask)};
  (*scope)[kFileVariable] = {c->file_slot, type_of(kStringMask)};
  declare(scope, c->variable, c->slot, c->with_headers ? type_of(kMapMask) : type_of(kListMask, kStringMask),
          c->variable_position);
}

}  // namespace graft::cypher
