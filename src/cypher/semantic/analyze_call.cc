// CALL, and commands.

#include <algorithm>

#include "base/check.h"
#include "base/error_detail.h"
#include "cypher/parser/access_command.h"
#include "cypher/parser/database_command.h"
#include "cypher/parser/graph_type_command.h"
#include "cypher/procedures/registry.h"
#include "cypher/semantic/analyzer_impl.h"
#include "cypher/semantic/command_effects.h"
#include "cypher/semantic/condition.h"
#include "cypher/semantic/tugraph_syntax.h"

namespace graft::cypher {
namespace {

TypeMask mask_of_type(std::string_view type) {
  const TypeMask mask = declared_mask(type);
  return mask == kMapMask ? kMapMask | kNodeMask | kRelationshipMask : mask;
}

// Returns nullopt if the name is computed.
std::optional<UsedDatabase> database_argument(const ProcedureInfo& info, size_t input,
                                              const CallProcedureClause& call) {
  const Expr* argument = input < call.arguments.size() ? call.arguments[input] : nullptr;
  if (argument != nullptr && argument->kind == ExprKind::kParameter)
    return UsedDatabase{.name = argument->name, .is_parameter = true, .leading = true};
  if (argument != nullptr && argument->kind != ExprKind::kLiteral) return std::nullopt;
  const graph::Value name =
      argument != nullptr ? argument->literal : info.inputs[input].default_value.value_or(graph::Value());
  if (name.type() != graph::ValueType::kString) return std::nullopt;
  return UsedDatabase{.name = std::string(name.as_string()), .leading = true};
}

}  // namespace

void Analyzer::call_arguments(CallProcedureClause* c, const ProcedureInfo& info, const Scope& scope, bool standalone) {
  if (!c->has_arguments) {
    if (!standalone) {
      fail(
          "Procedure call inside a query does not support passing arguments implicitly. Please pass arguments "
          "explicitly in parentheses after the procedure name",
          c->position);
    }
    for (const ProcedureInput& input : info.inputs) {  // taken from parameters of the same names
      if (input.default_value) continue;
      Expr* parameter = arena_->make<Expr>();
      parameter->kind = ExprKind::kParameter;
      parameter->position = c->position;
      parameter->name = input.name;
      c->arguments.push_back(parameter);
    }
    c->has_arguments = true;
    return;
  }
  size_t required = 0;
  for (const ProcedureInput& input : info.inputs) required += input.default_value ? 0 : 1;
  if (info.variadic && !info.inputs.back().default_value) --required;
  if (c->arguments.size() < required || (!info.variadic && c->arguments.size() > info.inputs.size())) {
    fail("Procedure call does not provide the required number of arguments: got " +
             std::to_string(c->arguments.size()) + " expected " + std::to_string(required) + ".\n\nProcedure " +
             info.name + " has signature: " + info.signature,
         c->position);
  }
  for (size_t i = 0; i < c->arguments.size(); ++i) {
    const Type type = plain(c->arguments[i], scope, "CALL");
    if (info.inputs.empty()) continue;
    const ProcedureInput& input = info.inputs[std::min(i, info.inputs.size() - 1)];
    require(type, input.type == "LIST<FLOAT>" ? kListMask | kVectorMask : mask_of_type(input.type), c->arguments[i]);
  }
}

void Analyzer::note_effects(const ProcedureInfo& info, const CallProcedureClause& c) {
  (info.database_input ? out_.addressed_effects : out_.effects).add(info.effects);
  if (info.database_input && !out_.addressed_database)
    out_.addressed_database = database_argument(info, *info.database_input, c);
  out_.calls_server |= info.server_side;
  if (!info.effects.has(Effect::kSearchesText)) return;
  GRAFT_CHECK(!c.arguments.empty());
  const Expr& index = *c.arguments[0];
  if (index.kind == ExprKind::kParameter) out_.searched_indexes.push_back({index.name, true});
  if (index.kind == ExprKind::kLiteral && index.literal.type() == graph::ValueType::kString)
    out_.searched_indexes.push_back({std::string(index.literal.as_string()), false});
}

void Analyzer::call_procedure(CallProcedureClause* c, Scope* scope, bool standalone) {
  const ProcedureInfo* info = procedures_.find(c->name);
  if (!info || info->internal) {
    const std::string near = nearest_name(c->name, procedures_.names());
    const std::string advice = procedures_.explain_unknown({c->name, CalledAs::kProcedure, near});
    throw QueryError{ErrorCode::kProcedureNotFound,
                     "There is no procedure with the name `" + c->name + "` registered for this database instance" +
                         (near.empty() || !advice.empty() ? advice : ": did you mean `" + near + "`?"),
                     c->position};
  }
  if (info->takes_type_names)
    quote_field_types(c->arguments, [&](const std::string& name) { return scope->contains(name); });
  call_arguments(c, *info, *scope, standalone);
  note_effects(*info, *c);
  if (c->yield_star && !standalone) fail("YIELD * can only be used in a standalone CALL: name the fields", c->position);
  if (info->outputs.empty() && c->has_yield && (!c->yields.empty()))
    fail("Cannot yield value from void procedure", c->position);
  if (!c->has_yield && !standalone && !info->outputs.empty()) {
    fail(
        "Procedure call inside a query does not support naming results implicitly (name explicitly using `YIELD` "
        "instead)",
        c->position);
  }
  if (c->yield_star || (standalone && !c->has_yield)) {
    for (const ProcedureOutput& output : info->outputs)
      c->yields.push_back({output.name, output.name, c->position, kNoSlot});
  }
  for (YieldItem& item : c->yields) {
    auto output = std::find_if(info->outputs.begin(), info->outputs.end(),
                               [&](const ProcedureOutput& o) { return o.name == item.field; });
    if (output == info->outputs.end()) {
      std::vector<std::string> known;
      for (const ProcedureOutput& o : info->outputs) known.push_back(o.name);
      const std::string near = nearest_name(item.field, known);
      fail("Unknown procedure output: `" + item.field + "`" + (near.empty() ? "" : ": did you mean `" + near + "`?") +
               " Signature: " + info->signature,
           item.position, ErrorDetail::kUnknownColumn);
    }
    item.slot = new_slot(item.name);
    declare(scope, item.name, item.slot, type_of(mask_of_type(output->type)), item.position);
  }
  if (c->where) predicate(c->where, *scope, "WHERE");
}

// CALL { WITH a, b ... }: the variables that the first WITH imports unchanged.
Scope Analyzer::importing_with(const SingleQuery& part, const Scope& outer) {
  const size_t first = !part.clauses.empty() && part.clauses[0]->kind == ClauseKind::kUse ? 1 : 0;
  if (part.clauses.size() <= first || part.clauses[first]->kind != ClauseKind::kWith) return {};
  const auto* with = &part.clauses[first]->as<ProjectionClause>();
  if (with->spelling != ProjectionClause::kPlain) return {};
  Scope imported = with->star ? outer : Scope{};
  bool simple = !with->distinct && with->order.empty() && !with->skip && !with->limit && !with->where &&
                with->grouping == ProjectionClause::kImplicit;
  for (const ProjectionItem& item : with->items) {
    const bool variable = item.expression->kind == ExprKind::kVariable;
    simple &= variable && item.name == item.expression->name;
    if (const auto found = outer.find(item.expression->name); variable && found != outer.end()) imported.insert(*found);
  }
  if (!simple && (with->star || !imported.empty()))
    fail(
        "Importing WITH should consist only of simple references to outside variables. WHERE, ORDER BY, SKIP, "
        "LIMIT, DISTINCT and aliasing are not allowed",
        with->position);
  return imported;
}

// Columns of a CALL { } need names that differ from those of outer variables.
void Analyzer::check_subquery_result(const SingleQuery& part, const Scope& outer) {
  if (part.clauses.empty() || part.clauses.back()->kind != ClauseKind::kReturn) return;
  const auto* result = &part.clauses.back()->as<ProjectionClause>();
  if (result->items.empty()) fail("RETURN * is not allowed when there are no variables in scope", result->position);
  for (const ProjectionItem& item : result->items) {
    const Position position = item.has_alias ? item.alias_position : item.expression->position;
    if (!item.has_alias && item.expression->kind != ExprKind::kVariable)
      fail("Expression in CALL { RETURN ... } must be aliased (use AS)", position);
    if (outer.contains(item.name))
      fail("Variable `" + item.name + "` already declared in outer scope", position, ErrorDetail::kRedeclaredVariable);
  }
}

// A CALL sees only what it imports, even if the query around it is a subquery that sees more.
void Analyzer::call_subquery(CallSubqueryClause* c, Scope* scope) {
  Scope imported = c->scope_star ? *scope : Scope{};
  for (Expr* import : c->imports) {
    variable(import, *scope);
    if (import->kind != ExprKind::kVariable)
      fail("Variable `" + import->name + "` not defined", import->position, ErrorDetail::kUndefinedVariable);
    imported.insert(*scope->find(import->name));
  }
  for (const char* hidden : {kLineVariable, kFileVariable}) {
    if (const auto found = scope->find(hidden); found != scope->end()) imported.insert(*found);
  }
  inside_transactions_ |= c->in_transactions != nullptr;
  const Scope* const around = std::exchange(around_call_, scope);
  query(c->query, imported, QueryRole::kCall, c->has_scope ? nullptr : scope);
  around_call_ = around;
  if (c->in_transactions) inside_transactions_ = false;
  check_subquery_result(*c->query->parts[0], *scope);
  for (size_t i = 0; i < c->query->columns.size(); ++i) {
    const std::string& name = c->query->columns[i];
    // A column that is just an imported variable gets a slot of its own
    declare(scope, name, c->query->slots[i], Type{}, c->position);
  }
  if (c->in_transactions) in_transactions(c->in_transactions, scope);
}

void Analyzer::in_transactions(InTransactions* options, Scope* scope) {
  out_.effects.add({Effect::kCommitsBatches});
  page_count(options->batch_size, "OF ... ROWS", 1);
  page_count(options->concurrency, "CONCURRENT TRANSACTIONS", 1);
  for (Expr* e : options->disjoint_by) plain(e, *scope, "DISJOINT BY");
  if (options->report_variable.empty()) return;
  if (options->on_error == InTransactions::kFail)
    fail("REPORT STATUS can only be used when specifying ON ERROR CONTINUE or ON ERROR BREAK",
         options->report_position);
  options->report_slot = new_slot(options->report_variable);
  declare(scope, options->report_variable, options->report_slot, type_of(kMapMask), options->report_position);
}

void Analyzer::command(Command* c) {
  out_.effects.add(effects_of(*c));
  const auto check = [&](Expr* e) {
    if (e) plain(e, Scope{}, "a command");
  };
  switch (c->kind) {
    case CommandKind::kCreateIndex: {
      auto* create = &c->as<CreateIndexCommand>();
      check(create->name_parameter);
      check(create->options);
      return;
    }
    case CommandKind::kDropIndex: return check(c->as<DropIndexCommand>().name_parameter);
    case CommandKind::kCreateConstraint: {
      auto* create = &c->as<CreateConstraintCommand>();
      if (create->constraint_kind == graph::ConstraintKind::kCondition) create->keys = keys_of_condition(create->shape);
      check(create->name_parameter);
      check(create->options);
      return;
    }
    case CommandKind::kDropConstraint: return check(c->as<DropConstraintCommand>().name_parameter);
    case CommandKind::kGraphType:
      for (CreateConstraintCommand* constraint : c->as<GraphTypeCommand>().constraints) command(constraint);
      return;
    case CommandKind::kShow: {
      Scope scope;
      return show(&c->as<ShowCommand>(), &scope, Scope{});
    }
    case CommandKind::kDatabase: {
      const auto* database = &c->as<DatabaseCommand>();
      for (Expr* e : {database->name, database->target, database->id, database->options, database->properties})
        check(e);
      for (const auto& [key, value] : database->changed_options) check(value);
      return;
    }
    case CommandKind::kAccess: {
      const auto* access = &c->as<AccessCommand>();
      for (Expr* name : access->users) check(name);
      for (Expr* name : access->roles) check(name);
      for (Expr* name : access->databases) check(name);
      for (Expr* e : {access->other, access->password, access->old_password, access->home_database}) check(e);
      return;
    }
  }
}

}  // namespace graft::cypher
