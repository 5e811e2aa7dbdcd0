#include "cypher/expression/mentions.h"
#include "base/work_meter.h"
#include "cypher/functions/registry.h"

namespace graft::cypher {
namespace {

struct Mentions {
  void insert(Slot slot) const {
    if (slots != nullptr) slots->insert(slot);
  }
  SlotSet* slots = nullptr;
  bool volatile_call = false, random_call = false;
};

void collect_mentions(const Expr* e, Mentions* out);
void collect_mentions(const PathPattern* path, Mentions* out);
void collect_mentions(const Query* query, Mentions* out);

void collect_labels(const LabelExpr* labels, Mentions* out) {
  if (!labels) return;
  collect_mentions(labels->dynamic, out);
  for (const LabelExpr* child : labels->children) collect_labels(child, out);
}

void collect_items(const std::vector<SetItem>& items, Mentions* out) {
  for (const SetItem& item : items) {
    collect_mentions(item.target, out);
    collect_mentions(item.key_expression, out);
    collect_mentions(item.value, out);
    for (const Expr* label : item.dynamic_labels) collect_mentions(label, out);
  }
}

void collect_projection(const ProjectionClause& c, Mentions* out) {
  for (const ProjectionItem& item : c.items) collect_mentions(item.expression, out);
  for (const SortItem& item : c.order) collect_mentions(item.expression, out);
  collect_mentions(c.skip, out);
  collect_mentions(c.limit, out);
  collect_mentions(c.where, out);
}

void collect_clause(const Clause* clause, Mentions* out) {
  switch (clause->kind) {
    case ClauseKind::kMatch: {
      const auto& c = clause->as<MatchClause>();
      for (const PathPattern* path : c.patterns) collect_mentions(path, out);
      return collect_mentions(c.where, out);
    }
    case ClauseKind::kUnwind: return collect_mentions(clause->as<UnwindClause>().list, out);
    case ClauseKind::kWith:
    case ClauseKind::kReturn: return collect_projection(clause->as<ProjectionClause>(), out);
    case ClauseKind::kCreate:
    case ClauseKind::kInsert:
      for (const PathPattern* path : clause->as<CreateClause>().patterns) collect_mentions(path, out);
      return;
    case ClauseKind::kMerge: {
      const auto& c = clause->as<MergeClause>();
      collect_mentions(c.pattern, out);
      collect_items(c.on_create, out);
      return collect_items(c.on_match, out);
    }
    case ClauseKind::kSet: return collect_items(clause->as<SetClause>().items, out);
    case ClauseKind::kRemove: return collect_items(clause->as<RemoveClause>().items, out);
    case ClauseKind::kDelete:
      for (const Expr* e : clause->as<DeleteClause>().expressions) collect_mentions(e, out);
      return;
    case ClauseKind::kForeach: {
      const auto& c = clause->as<ForeachClause>();
      collect_mentions(c.list, out);
      for (const Clause* body : c.body) collect_clause(body, out);
      return;
    }
    case ClauseKind::kCallProcedure: {
      const auto& c = clause->as<CallProcedureClause>();
      if (c.search != nullptr) collect_mentions(c.search->where, out);
      for (const Expr* e : c.arguments) collect_mentions(e, out);
      return collect_mentions(c.where, out);
    }
    case ClauseKind::kCallSubquery: {
      const auto& c = clause->as<CallSubqueryClause>();
      for (const Expr* e : c.imports) collect_mentions(e, out);
      return collect_mentions(c.query, out);
    }
    case ClauseKind::kPart:
      for (const Expr* e : clause->as<PartClause>().arguments) collect_mentions(e, out);
      return;
    case ClauseKind::kLoadCsv: return collect_mentions(clause->as<LoadCsvClause>().url, out);
    case ClauseKind::kShow:  // never inside an expression
    case ClauseKind::kUse:
    case ClauseKind::kFinish: return;
  }
}

void collect_mentions(const Expr* e, Mentions* out) {
  WorkMeter::steps(1);
  if (!e) return;
  if (e->kind == ExprKind::kVariable) out->insert(e->slot);
  out->volatile_call |= e->function != nullptr && e->function->effects.stability == Stability::kNever;
  out->random_call |= e->function != nullptr && e->function->effects.random;
  for (const Expr* child : e->children) collect_mentions(child, out);
  collect_labels(e->labels, out);
  if (e->pattern) collect_mentions(e->pattern, out);
  if (e->query) collect_mentions(e->query, out);
}

void collect_mentions(const PathPattern* path, Mentions* out) {
  if (path->slot != kNoSlot) out->insert(path->slot);
  collect_mentions(path->where, out);
  for (const PatternPart* part : path->parts) {
    if (const NodePattern* node = part->node) {
      out->insert(node->slot);
      collect_labels(node->labels, out);
      collect_mentions(node->properties, out);
      collect_mentions(node->where, out);
    }
    if (const RelationshipPattern* r = part->relationship) {
      out->insert(r->slot);
      collect_labels(r->types, out);
      collect_mentions(r->properties, out);
      collect_mentions(r->where, out);
    }
    if (part->inner) collect_mentions(part->inner, out);
    collect_mentions(part->where, out);
  }
}

void collect_mentions(const Query* query, Mentions* out) {
  for (const SingleQuery* part : query->parts) {
    for (const Clause* clause : part->clauses) collect_clause(clause, out);
  }
}

void collect_mentions(const Clause* clause, Mentions* out) { collect_clause(clause, out); }

template <class Part>
Mentions mentions_of(const Part* part, SlotSet* slots) {
  Mentions mentions{slots};
  collect_mentions(part, &mentions);
  return mentions;
}

}  // namespace

void collect_slots(const Expr* e, SlotSet* out) { mentions_of(e, out); }
void collect_slots(const PathPattern* path, SlotSet* out) { mentions_of(path, out); }
void collect_slots(const Query* query, SlotSet* out) { mentions_of(query, out); }
bool has_volatile_call(const Expr* e) { return mentions_of(e, nullptr).volatile_call; }
bool has_volatile_call(const Clause* clause) { return mentions_of(clause, nullptr).volatile_call; }
bool has_random_call(const Expr* e) { return mentions_of(e, nullptr).random_call; }
bool has_random_call(const PathPattern* path) { return mentions_of(path, nullptr).random_call; }

SlotSet slots_of(const Expr* e, const SlotSet& scope) {
  SlotSet all, out;
  collect_slots(e, &all);
  for (Slot slot : all) {
    if (scope.contains(slot)) out.insert(slot);
  }
  return out;
}

}  // namespace graft::cypher
