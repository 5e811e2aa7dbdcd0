// ORDER BY and WHERE may repeat a projected expression: RETURN DISTINCT n.name ORDER BY n.name. It then stands for the
// column, unless one of its names has another meaning where it is repeated.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/parser/spelling.h"
#include "cypher/semantic/analyzer_impl.h"

namespace graft::cypher {
namespace {

using VariableNames = std::multiset<std::string_view>;

bool mentions_any(const Expr* e, const VariableNames& names) {
  if (e == nullptr || names.empty()) return false;
  WorkMeter::steps(1);
  if (e->kind == ExprKind::kVariable) return names.contains(e->name);
  if (std::ranges::any_of(names_in_spelling(*e), [&](std::string_view name) { return names.contains(name); }))
    return true;
  return std::any_of(e->children.begin(), e->children.end(),
                     [&](const Expr* child) { return mentions_any(child, names); });
}

void add_pattern_variables(const PathPattern& path, std::vector<std::string_view>* names) {
  for (const PatternPart* part : path.parts) {
    if (part->node != nullptr) names->push_back(part->node->variable);
    if (part->relationship != nullptr) names->push_back(part->relationship->variable);
    if (part->inner != nullptr) add_pattern_variables(*part->inner, names);
  }
}

// The variables that a comprehension or the like declares for one of its children.
std::vector<std::string_view> locals_of_child(const Expr& e, size_t child) {
  std::vector<std::string_view> names;
  switch (e.kind) {
    case ExprKind::kListComprehension:
    case ExprKind::kAll:
    case ExprKind::kAny:
    case ExprKind::kNone:
    case ExprKind::kSingle:
      if (child > 0) names.push_back(e.name);
      break;
    case ExprKind::kReduce:
      if (child >= 2) names = {e.name, e.name2};
      break;
    case ExprKind::kMapComprehension:
      if (child > 0) names = {e.name, e.name2};
      break;
    case ExprKind::kPatternComprehension:
      names.push_back(e.name);
      add_pattern_variables(*e.pattern, &names);
      break;
    default: break;
  }
  return names;
}

class ColumnReferences {
 public:
  ColumnReferences(const ProjectionClause& c, bool simple_keys_only, Arena* arena) : arena_(arena) {
    WorkMeter::steps(c.items.size());
    for (const ProjectionItem& item : c.items) {
      const ExprKind kind = item.expression->kind;
      if (kind == ExprKind::kVariable && item.expression->name == item.name) {
        kept_.insert(item.name);
        continue;
      }
      redefined_.insert(item.name);
      if (kind == ExprKind::kLiteral || kind == ExprKind::kParameter) continue;
      if (!simple_keys_only || is_simple_key(item.expression) || contains_aggregation(item.expression))
        items_.push_back(&item);
    }
  }

  // whole: e is not part of another expression.
  Expr* replace(Expr* e, bool whole) {
    if (e == nullptr) return nullptr;
    if (const ProjectionItem* item = column_for(e, whole)) {
      Expr* reference = arena_->make<Expr>();
      reference->kind = ExprKind::kVariable;
      reference->position = e->position;
      reference->name = item->name;
      reference->slot = item->slot;
      return reference;
    }
    for (size_t i = 0; i < e->children.size(); ++i) {
      const std::vector<std::string_view> declared = locals_of_child(*e, i);
      locals_.insert(declared.begin(), declared.end());
      e->children[i] = replace(e->children[i], false);
      for (std::string_view name : declared) locals_.erase(locals_.find(name));
    }
    return e;
  }

 private:
  const ProjectionItem* column_for(const Expr* e, bool whole) const {
    const bool variable = e->kind == ExprKind::kVariable;
    if (variable && (kept_.contains(e->name) || redefined_.contains(e->name))) return nullptr;
    WorkMeter::steps(items_.size());
    for (const ProjectionItem* item : items_) {
      if (!same_as_written(e, item->expression) || locals_.contains(item->name) || mentions_any(e, locals_)) continue;
      // As in Neo4j: after WITH x + 1 AS x, WHERE x + 1 = 3 uses the new x, but ORDER BY x + 1 refers to the column.
      if (whole || contains_aggregation(item->expression) || !mentions_any(e, redefined_)) return item;
    }
    return nullptr;
  }

  Arena* arena_;
  std::vector<const ProjectionItem*> items_;  // the items that an expression may refer to
  VariableNames kept_, redefined_;  // the columns that pass a variable through unchanged, and all other columns
  VariableNames locals_;            // the local variables in scope at the current expression
};

}  // namespace

Expr* refer_to_columns(Expr* e, const ProjectionClause& c, bool simple_keys_only, Arena* arena) {
  return ColumnReferences(c, simple_keys_only, arena).replace(e, true);
}

}  // namespace graft::cypher
