#include "cypher/semantic/tugraph_syntax.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/functions/unicode.h"
#include "graph/catalog/schema_check.h"

namespace graft::cypher {
namespace {

void update_instead_of_replacing(std::vector<SetItem>* items) {
  for (SetItem& item : *items)
    if (item.kind == SetItemKind::kReplace) item.kind = SetItemKind::kMerge;
}

// The first operand must have the greatest height.
Expr* dialect_operation(ExprKind kind, std::vector<Expr*> operands, Arena* arena) {
  Expr* e = arena->make<Expr>();
  e->kind = kind;
  e->position = operands[0]->position;
  e->height = operands[0]->height + 1;
  e->children = std::move(operands);
  return e;
}

// ORDER BY x becomes ORDER BY x IS NOT NULL, x.
void sort_nulls_first(ProjectionClause* projection, Arena* arena) {
  for (const SortItem& item : std::exchange(projection->order, {})) {
    projection->order.push_back({dialect_operation(ExprKind::kIsNotNull, {item.expression}, arena), item.descending});
    projection->order.push_back(item);
  }
}

// In TuGraph null is less than every value. Applications filter its vector search by `YIELD node WHERE node.distance <
// x`, which holds only because nodes have no such property. In other clauses the rule would keep indexes from being
// used.
void let_null_be_less(Expr** predicate, Arena* arena) {
  Expr* e = *predicate;
  if (e == nullptr) return;
  if (e->kind == ExprKind::kAnd)
    for (Expr*& child : e->children) let_null_be_less(&child, arena);
  if ((e->kind != ExprKind::kLess && e->kind != ExprKind::kLessEqual) || e->children[0]->kind != ExprKind::kProperty)
    return;
  *predicate =
      dialect_operation(ExprKind::kOr, {e, dialect_operation(ExprKind::kIsNull, {e->children[0]}, arena)}, arena);
}

// MERGE (a:p {id: 1})-[:k]->(b:p {id: 9}) becomes MERGE (a:p {id: 1}) MERGE (b:p {id: 9}) MERGE (a)-[:k]->(b).
void merge_nodes_first(MergeClause* merge, std::vector<Clause*>* before, Arena* arena) {
  if (merge->pattern->parts.size() == 1) return;
  for (PatternPart* part : merge->pattern->parts) {
    NodePattern* node = part->node;
    if (node == nullptr || node->bound || node->labels == nullptr || node->properties == nullptr) continue;
    MergeClause* own = arena->make<MergeClause>();
    own->position = merge->position;
    own->pattern = arena->make<PathPattern>();
    own->pattern->position = node->position;
    own->pattern->parts = {arena->make<PatternPart>(*part)};
    before->push_back(own);
    part->node = arena->make<NodePattern>();
    part->node->position = node->position;
    part->node->variable = node->variable;
    part->node->slot = node->slot;
    part->node->bound = true;
  }
}

void rewrite_dialect_clauses(std::vector<Clause*>* clauses, Arena* arena) {
  for (Clause* clause : std::exchange(*clauses, {})) {
    switch (clause->kind) {
      case ClauseKind::kDelete: clause->as<DeleteClause>().detach = true; break;
      case ClauseKind::kSet: update_instead_of_replacing(&clause->as<SetClause>().items); break;
      case ClauseKind::kWith:
      case ClauseKind::kReturn: sort_nulls_first(&clause->as<ProjectionClause>(), arena); break;
      case ClauseKind::kCallProcedure: let_null_be_less(&clause->as<CallProcedureClause>().where, arena); break;
      case ClauseKind::kForeach: rewrite_dialect_clauses(&clause->as<ForeachClause>().body, arena); break;
      case ClauseKind::kMerge: {
        auto* merge = &clause->as<MergeClause>();
        update_instead_of_replacing(&merge->on_create);
        update_instead_of_replacing(&merge->on_match);
        merge_nodes_first(merge, clauses, arena);
        break;
      }
      default: break;
    }
    clauses->push_back(clause);
  }
}

// datetime(...), also with durations added or subtracted.
bool is_certainly_zoned(const Expr* e) {
  while (e->kind == ExprKind::kAdd || e->kind == ExprKind::kSubtract) e = e->children[0];
  return e->kind == ExprKind::kFunction && e->function != nullptr && e->function->result_type == kDateTimeMask;
}

bool is_datetime_field(const graph::Catalog& catalog, const std::string& key) {
  const auto declares = [&](graph::EntityKind entity, std::optional<uint32_t> token) {
    WorkMeter::steps(1);
    const graph::LabelSchema* schema = token ? catalog.schema(entity, *token) : nullptr;
    return schema != nullptr && std::ranges::any_of(schema->fields, [&](const graph::SchemaField& field) {
             return field.name == key && field.type == "DATETIME";
           });
  };
  return std::ranges::any_of(
             catalog.labels(),
             [&](const auto& name) { return declares(graph::EntityKind::kNode, catalog.label(name)); }) ||
         std::ranges::any_of(catalog.types(), [&](const auto& name) {
           return declares(graph::EntityKind::kRelationship, catalog.type(name));
         });
}

}  // namespace

void quote_field_types(const std::vector<Expr*>& arguments,
                       const std::function<bool(const std::string&)>& is_variable) {
  const auto quote = [&](Expr* e) {
    if (e->kind != ExprKind::kVariable || is_variable(e->name) || !graph::is_field_type(to_upper(e->name))) return;
    e->kind = ExprKind::kLiteral;
    e->literal = graph::Value::string(std::exchange(e->name, {}));
  };
  for (Expr* argument : arguments) {
    quote(argument);
    if (argument->kind == ExprKind::kList) std::ranges::for_each(argument->children, quote);
  }
}

void rewrite_tugraph_dialect(SingleQuery* part, Query* whole, Arena* arena) {
  whole->union_all.assign(whole->union_all.size(), true);
  rewrite_dialect_clauses(&part->clauses, arena);
}

std::optional<Notification> zoned_comparison_warning(const Expr& comparison, const graph::Catalog& catalog) {
  if (comparison.kind < ExprKind::kEqual || comparison.kind > ExprKind::kGreaterEqual) return std::nullopt;
  const bool on_left = comparison.children[0]->kind == ExprKind::kProperty;
  const Expr* field = comparison.children[on_left ? 0 : 1];
  if (field->kind != ExprKind::kProperty || !is_certainly_zoned(comparison.children[on_left ? 1 : 0]) ||
      !is_datetime_field(catalog, field->name))
    return std::nullopt;
  const std::string text = "The DATETIME field `" + field->name +
                           "` is compared with a zoned datetime. Values that were imported, or written as text or "
                           "without a zone, never match: use localdatetime(), or set \"dialect\" to \"tugraph\".";
  return Notification{"Neo.ClientNotification.Statement.ZonedComparisonWarning",
                      "A local datetime does not compare with a zoned one.",
                      text,
                      "WARNING",
                      "GENERIC",
                      comparison.position,
                      "",
                      ""};
}

}  // namespace graft::cypher
