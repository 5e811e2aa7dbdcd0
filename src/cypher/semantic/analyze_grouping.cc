// GROUP BY, and aggregations that only ORDER BY or WHERE has. A WITH in front computes all keys and aggregations under
// names of its own, and the clause as written projects from those:
//
//   RETURN x + 1 AS y GROUP BY x, n.k ORDER BY max(z)     WITH x, n.k AS g1, max(z) AS g2 RETURN x + 1 AS y ORDER BY g2

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/parser/spelling.h"
#include "cypher/semantic/analyzer_impl.h"

namespace graft::cypher {
namespace {

void add_once(Expr* e, std::vector<Expr*>* list) {
  if (std::none_of(list->begin(), list->end(), [&](const Expr* known) { return same_as_written(known, e); }))
    list->push_back(e);
}

void add_aggregations(Expr* e, const ProcedureRegistry& registry, std::vector<Expr*>* out) {
  if (e == nullptr) return;
  if (names_aggregation(e, registry)) return add_once(e, out);
  for (Expr* child : e->children) add_aggregations(child, registry, out);
}

const ProjectionItem* item_named(const ProjectionClause& c, const std::string& name) {
  WorkMeter::steps(c.items.size());
  const auto found = std::find_if(c.items.begin(), c.items.end(), [&](const auto& item) { return item.name == name; });
  return found == c.items.end() ? nullptr : &*found;
}

bool reads_beyond_columns(const Expr* e, const ProjectionClause& c) {
  if (e == nullptr) return false;
  const auto is_other = [&](std::string_view name) { return item_named(c, std::string(name)) == nullptr; };
  if (std::ranges::any_of(names_in_spelling(*e), is_other)) return true;
  if (e->kind == ExprKind::kVariable) return item_named(c, e->name) == nullptr;
  return std::any_of(e->children.begin(), e->children.end(),
                     [&](const Expr* child) { return reads_beyond_columns(child, c); });
}

// In the ORDER BY and WHERE of `c`, replaces the expressions that `by` projects with references to its columns.
void refer_behind_items(ProjectionClause* c, const ProjectionClause& by, Arena* arena) {
  for (SortItem& item : c->order) item.expression = refer_to_columns(item.expression, by, false, arena);
  c->where = refer_to_columns(c->where, by, false, arena);
}

// Lets c use the columns of `by` instead of their expressions. hidden_by_aliases: in ORDER BY and WHERE, a name that c
// redefines means the new variable.
void refer_to_group(ProjectionClause* c, ProjectionClause by, bool hidden_by_aliases, Arena* arena) {
  for (ProjectionItem& item : c->items) item.expression = refer_to_columns(item.expression, by, false, arena);
  Expr constant;  // redefines a name, and is never referred to
  for (const ProjectionItem& item : c->items) {
    const bool passes = item.expression->kind == ExprKind::kVariable && item.expression->name == item.name;
    if (hidden_by_aliases && !passes) by.items.push_back({&constant, item.name, true, item.alias_position, kNoSlot});
  }
  refer_behind_items(c, by, arena);
}

}  // namespace

void Analyzer::check_not_dropped(const std::string& name, const VariableInfo& info, Position position) {
  if (info.slot == kNoSlot)
    fail("Variable `" + name + "` is not a grouping key: group by it, or use it inside an aggregation", position);
}

// Whether the WHERE or ORDER BY of an aggregating clause needs a further aggregation over the rows before it.
bool Analyzer::aggregates_further(const ProjectionClause& c) const {
  // openCypher demands an error for WITH.
  if (language_ == LanguageVersion::kCypher5 && (only_cypher5_ || c.kind == ClauseKind::kWith)) return false;
  std::vector<Expr*> aggregations;
  add_aggregations(c.where, procedures_, &aggregations);
  for (const SortItem& item : c.order) add_aggregations(item.expression, procedures_, &aggregations);
  const auto is_further = [&](const Expr* e) {
    return std::none_of(c.items.begin(), c.items.end(),
                        [&](const ProjectionItem& item) { return same_as_written(item.expression, e); }) &&
           (language_ == LanguageVersion::kCypher25 || reads_beyond_columns(e, c));
  };
  return std::any_of(aggregations.begin(), aggregations.end(), is_further) &&
         std::any_of(c.items.begin(), c.items.end(),
                     [&](const ProjectionItem& item) { return calls_aggregation(item.expression, procedures_); });
}

std::vector<Expr*> Analyzer::grouping_keys(const ProjectionClause& c) {
  std::vector<Expr*> keys;
  for (const ProjectionItem& item : c.items) {
    if (c.grouping != ProjectionClause::kByKeys && !calls_aggregation(item.expression, procedures_))
      add_once(item.expression, &keys);
  }
  for (Expr* key : c.keys) {
    const ProjectionItem* column = key->kind == ExprKind::kVariable ? item_named(c, key->name) : nullptr;
    Expr* e = column != nullptr ? column->expression : key;
    if (calls_aggregation(e, procedures_)) fail("Invalid use of an aggregating function in GROUP BY", key->position);
    add_once(e, &keys);
  }
  return keys;
}

ProjectionClause* Analyzer::split_grouping(ProjectionClause* c, Scope* scope, const Scope& fixed) {
  if (c->grouping == ProjectionClause::kImplicit && !aggregates_further(*c)) return nullptr;
  if (c->star) expand_star(c, *scope, fixed);
  std::vector<Expr*> aggregations;
  for (ProjectionItem& item : c->items) {
    projection_item(c, &item, *scope);
    add_aggregations(item.expression, procedures_, &aggregations);
  }
  for (const SortItem& item : c->order) add_aggregations(item.expression, procedures_, &aggregations);
  add_aggregations(c->where, procedures_, &aggregations);
  const std::vector<Expr*> keys = grouping_keys(*c);
  if (keys.empty() && aggregations.empty()) aggregations.push_back(make(ExprKind::kCountStar, c->position));

  auto* group = arena_->make<ProjectionClause>(ClauseKind::kWith);
  group->position = c->position;
  group->distinct = aggregations.empty();
  const auto add_columns = [&](const std::vector<Expr*>& expressions, bool hidden_by_aliases) {
    ProjectionClause added(ClauseKind::kWith);
    for (Expr* e : expressions) {
      const std::string own = std::string(kGroupPrefix) + std::to_string(out_.slots.size() + group->items.size());
      group->items.push_back({e, e->kind == ExprKind::kVariable ? e->name : own, true, e->position, kNoSlot});
      added.items.push_back(group->items.back());
    }
    refer_to_group(c, added, hidden_by_aliases, arena_);
  };
  add_columns(aggregations, false);  // first, since their arguments may contain keys
  add_columns(keys, true);
  if (c->grouping != ProjectionClause::kByKeys) c->distinct = false;  // all keys are columns

  // The other variables stay as names, or a pattern in c would bind them anew.
  const Scope before = *scope;
  projection(group, scope, fixed);
  for (const auto& [name, info] : before) {
    if (name != kLineVariable && name != kFileVariable) scope->emplace(name, VariableInfo{});
  }
  return group;
}

}  // namespace graft::cypher
