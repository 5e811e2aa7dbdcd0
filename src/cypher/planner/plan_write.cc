#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/graph_access.h"
#include "cypher/planner/plan_builder.h"

namespace graft::cypher {
namespace {

void split_labels(const LabelExpr* labels, std::vector<std::string>* names, std::vector<Expr*>* dynamic) {
  if (!labels) return;
  if (labels->kind == LabelExprKind::kName) names->push_back(labels->name);
  if (labels->dynamic) dynamic->push_back(labels->dynamic);
  for (const LabelExpr* child : labels->children) split_labels(child, names, dynamic);
}

Slot slot_of_part(const PatternPart& part) { return part.node ? part.node->slot : part.relationship->slot; }

Expr* written_path_value(const PathPattern& path, Arena* arena) {
  std::vector<Expr*> walk;
  walk.reserve(path.parts.size());
  for (const PatternPart* part : path.parts) walk.push_back(variable_of(slot_of_part(*part), arena));
  return make_expr(ExprKind::kPath, walk, arena);
}

}  // namespace

void PlanBuilder::created_pattern(const PathPattern& path, std::vector<CreateNodeItem>* nodes,
                                  std::vector<CreateRelationshipItem>* relationships, PlanStream* s, SlotSet* made) {
  for (const PatternPart* part : path.parts) s->bound.insert(slot_of_part(*part));  // subqueries may name them
  for (size_t i = 0; i < path.parts.size(); ++i) {
    const PatternPart* part = path.parts[i];
    if (const NodePattern* n = part->node) {
      if (n->bound) continue;
      CreateNodeItem item;
      item.node = n->slot;
      split_labels(n->labels, &item.labels, &item.dynamic_labels);
      lower_all(&item.dynamic_labels, *s);
      item.properties = lower(n->properties, *s);
      nodes->push_back(std::move(item));
      made->insert(n->slot);
      continue;
    }
    const RelationshipPattern* r = part->relationship;
    CreateRelationshipItem item;
    item.relationship = r->slot;
    item.from = path.parts[i - 1]->node->slot;
    item.to = path.parts[i + 1]->node->slot;
    if (r->direction == graph::Direction::kIncoming) std::swap(item.from, item.to);
    item.type = r->types->name;
    item.dynamic_type = r->types->dynamic ? lower(r->types->dynamic, *s) : nullptr;
    item.properties = lower(r->properties, *s);
    relationships->push_back(std::move(item));
    made->insert(r->slot);
  }
}

// p = ... of CREATE and MERGE
void PlanBuilder::path_after_write(const PathPattern& path, PlanStream* s) {
  if (path.slot == kNoSlot) return;
  PlanProjection* projection = draft_.node<PlanProjection>();
  projection->items.push_back({path.slot, written_path_value(path, draft_.arena())});
  s->bound.insert(path.slot);
  draft_.push(s, projection, s->rows);
}

namespace {

bool has_subquery(const Expr* e) {
  return e->plan || std::any_of(e->children.begin(), e->children.end(),
                                [](const Expr* child) { return child && has_subquery(child); });
}

// Calls visit for each computed property, label and type of a CREATE.
template <class Visit>
void each_created_value(PlanCreate* create, Visit&& visit) {
  const auto properties = [&](Expr*& map) {
    if (!map) return;
    if (map->kind != ExprKind::kMap) return visit(map);
    for (Expr*& value : map->children) visit(value);
  };
  for (CreateNodeItem& item : create->nodes) {
    properties(item.properties);
    for (Expr*& label : item.dynamic_labels) visit(label);
  }
  for (CreateRelationshipItem& item : create->relationships) {
    properties(item.properties);
    if (item.dynamic_type) visit(item.dynamic_type);
  }
}

// Computes the values below the writing operator, where a barrier can separate them from it, and replaces them by
// variables. So they see the graph as it was before the clause.
void compute_first(const std::vector<Expr**>& values, PlanDraft* draft, PlanStream* s) {
  draft->leaf_or_top(s);
  std::vector<SlotExpr> items;
  for (Expr** value : values) {
    if ((*value)->kind == ExprKind::kVariable) continue;
    const Slot slot = draft->new_slot(SlotKind::kValue);
    items.push_back({slot, std::exchange(*value, variable_of(slot, draft->arena()))});
    s->bound.insert(slot);
  }
  if (items.empty()) return;
  PlanProjection* before = draft->node<PlanProjection>();
  before->items = std::move(items);
  draft->push(s, before, s->rows);
}

// A relationship is created after the nodes of its path.
void check_nodes_come_first(const PathPattern& path, const Plan& plan) {
  SlotSet relationships;
  for (const PatternPart* part : path.parts) {
    if (part->relationship) relationships.insert(part->relationship->slot);
    if (!part->node || !part->node->properties || relationships.empty()) continue;
    const SlotSet read = slots_of(part->node->properties, relationships);
    if (read.empty()) continue;
    throw QueryError{
        ErrorCode::kSyntax,
        "A node cannot read the relationship `" + plan.slots[static_cast<size_t>(*read.begin())].name +
            "`, which is created after the nodes of its path. Name the value with WITH, or SET it afterwards",
        part->node->properties->position};
  }
}

// Whether the value reads more of `made` than properties of its nodes, which one operator creates before all else.
bool needs_whole_pattern(const Expr* e, const SlotSet& made, const Plan& plan) {
  if (e == nullptr) return false;
  if (e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable &&
      plan.slots[static_cast<size_t>(e->children[0]->slot)].kind == SlotKind::kNode)
    return false;
  if (e->kind == ExprKind::kVariable || e->plan || e->labels) return !slots_of(e, made).empty();
  return std::ranges::any_of(e->children, [&](const Expr* child) { return needs_whole_pattern(child, made, plan); });
}

// Patterns of a CREATE that share an operator.
struct CreateStage {
  PlanCreate* create;
  std::vector<const PathPattern*> paths;
  SlotSet made;
};

// Whether it has no subquery, and no other variables than those of `bound` and its own.
bool reads_row_only(const Expr* e, SlotSet bound) {
  const std::function<bool(const Expr*)> visit = [&](const Expr* part) {
    if (part == nullptr) return true;
    if (part->kind == ExprKind::kVariable) return bound.contains(part->slot);
    if (part->pattern != nullptr || part->query != nullptr || part->labels != nullptr) return false;
    bound.insert({part->slot, part->slot2});
    return std::ranges::all_of(part->children, visit);
  };
  return visit(e);
}

// ON CREATE and ON MATCH run before the row has the path. So they build it: reduce(p = ..., once IN [0] | value)
std::vector<SetItem> with_path(const PathPattern& path, std::vector<SetItem> items, PlanDraft* draft) {
  Arena* arena = draft->arena();
  const auto supply = [&](Expr*& value) {
    if (value == nullptr || path.slot == kNoSlot || slots_of(value, {path.slot}).empty()) return;
    Expr* once = make_expr(ExprKind::kList, {integer_literal(0, arena)}, arena);
    value = make_expr(ExprKind::kReduce, {written_path_value(path, arena), once, value}, arena);
    value->name = path.variable;
    value->slot = path.slot;
    value->slot2 = draft->new_slot(SlotKind::kValue);
  };
  for (SetItem& item : items) {
    for (Expr** value : {&item.target, &item.key_expression, &item.value}) supply(*value);
    for (Expr*& label : item.dynamic_labels) supply(label);
  }
  return items;
}

// The subqueries that give the list of a FOREACH its elements. Others go row by row, as in Neo4j:
// FOREACH (x IN CASE WHEN NOT EXISTS { ... } THEN [1] END | CREATE ...) sees what it has created for earlier rows.
void find_list_sources(Expr** link, std::vector<Expr**>* out) {
  Expr* e = *link;
  if (e->plan) return out->push_back(link);
  if (e->kind != ExprKind::kFunction && e->kind != ExprKind::kAdd) return;
  for (Expr*& child : e->children) find_list_sources(&child, out);
}

}  // namespace

// A random value in a pattern's map is drawn once for each incoming row. So MERGE creates what it has looked for, and
// MATCH (n {id: toInteger(rand() * 100)}) finds one id, with an index or without.
void PlanBuilder::draw_random_properties(const std::vector<PathPattern*>& patterns, PlanStream* s) {
  std::vector<Expr**> values;
  for (const PathPattern* path : patterns) {
    for (const PatternPart* part : path->parts) {
      Expr* map = part->node ? part->node->properties : part->relationship ? part->relationship->properties : nullptr;
      if (map == nullptr) continue;
      for (Expr*& value : map->children) {
        if (has_volatile_call(value) && reads_row_only(value, s->bound)) values.push_back(&value);
      }
    }
  }
  if (!values.empty()) compute_first(values, &draft_, s);
}

// A pattern may read what the patterns before it have created. Other subqueries see the graph as it was before.
void PlanBuilder::create(const CreateClause& c, PlanStream* s) {
  note_writes(QueryType::kReadWrite);
  if (s->rows > 10000) large_write_ = true;
  draft_.leaf_or_top(s);
  std::vector<CreateStage> stages;
  SlotSet all_made;
  for (const PathPattern* path : c.patterns) {
    check_nodes_come_first(*path, draft_.plan());
    PlanCreate own;
    SlotSet made;
    created_pattern(*path, &own.nodes, &own.relationships, s, &made);
    if (path->slot != kNoSlot) made.insert(path->slot);
    bool apart = stages.empty();
    each_created_value(&own, [&](const Expr* value) {
      apart = apart || needs_whole_pattern(value, stages.back().made, draft_.plan());
    });
    if (apart) stages.push_back({draft_.node<PlanCreate>(), {}, {}});
    CreateStage& stage = stages.back();
    std::ranges::move(own.nodes, std::back_inserter(stage.create->nodes));
    std::ranges::move(own.relationships, std::back_inserter(stage.create->relationships));
    stage.paths.push_back(path);
    for (SlotSet* slots : {&stage.made, &all_made, &s->bound}) slots->insert(made.begin(), made.end());
  }
  std::vector<Expr**> subqueries;
  for (const CreateStage& stage : stages) {
    each_created_value(stage.create, [&](Expr*& value) {
      if (has_subquery(value) && slots_of(value, all_made).empty()) subqueries.push_back(&value);
    });
  }
  for (Slot slot : all_made) s->bound.erase(slot);
  compute_first(subqueries, &draft_, s);
  for (CreateStage& stage : stages) {
    for (const PathPattern* path : stage.paths) stage.made.erase(path->slot);
    s->bound.merge(stage.made);
    draft_.push(s, stage.create, s->rows);
    for (const PathPattern* path : stage.paths) path_after_write(*path, s);
  }
}

std::vector<SetItem> PlanBuilder::lowered(std::vector<SetItem> items, PlanStream* s) {
  for (SetItem& item : items) {
    item.target = lower(item.target, *s);
    item.key_expression = lower(item.key_expression, *s);
    item.value = lower(item.value, *s);
    lower_all(&item.dynamic_labels, *s);
  }
  return items;
}

void PlanBuilder::merge(const MergeClause& c, PlanStream* s) {
  note_writes(QueryType::kReadWrite);
  draft_.leaf_or_top(s);
  PlanMerge* merge = draft_.node<PlanMerge>();
  SlotSet made;
  created_pattern(*c.pattern, &merge->nodes, &merge->relationships, s, &made);
  for (Slot slot : made) s->bound.erase(slot);
  draw_random_properties({c.pattern}, s);
  PlanStream outer;
  outer.bound = s->bound;
  // Without a direction, it is matched in both directions and created from left to right
  PathPattern* pattern = draft_.arena()->make<PathPattern>(*c.pattern);
  pattern->slot = kNoSlot;
  PlanStream right = match_.pattern_stream({pattern}, nullptr, outer, true);
  draft_.leaf_or_top(&right);
  s->bound.insert(made.begin(), made.end());
  merge->left = s->top;
  merge->right = right.top;
  merge->on_create = lowered(with_path(*c.pattern, c.on_create, &draft_), s);
  merge->on_match = lowered(with_path(*c.pattern, c.on_match, &draft_), s);
  if (s->rows > 10000) large_write_ = true;
  draft_.place(s, merge, std::max(s->rows, 1.0));
  path_after_write(*c.pattern, s);
}

void PlanBuilder::set(const std::vector<SetItem>& items, bool remove, PlanStream* s) {
  note_writes(QueryType::kReadWrite);
  PlanSet* set = draft_.node<PlanSet>(remove ? PlanOp::kRemove : PlanOp::kSetProperties);
  set->items = lowered(items, s);
  std::vector<Expr**> targets;
  for (SetItem& item : set->items) {
    // The executor has to follow a path itself, because that path may lead into a stored map.
    Expr** base = &item.target;
    for (; remove && is_one_of(*base, {ExprKind::kProperty, ExprKind::kIndex}); base = &(*base)->children[0]) {
      if ((*base)->kind == ExprKind::kIndex && (*base)->children[1]->kind != ExprKind::kLiteral)
        targets.push_back(&(*base)->children[1]);
    }
    if (remove) targets.push_back(base);
    if (remove && item.key_expression && has_subquery(item.key_expression)) targets.push_back(&item.key_expression);
  }
  compute_first(targets, &draft_, s);
  if (s->rows > 10000) large_write_ = true;
  draft_.push(s, set, s->rows);
}

void PlanBuilder::delete_clause(const DeleteClause& c, PlanStream* s) {
  note_writes(QueryType::kReadWrite);
  PlanDelete* del = draft_.node<PlanDelete>();
  del->detach = c.detach;
  for (Expr* e : c.expressions) del->expressions.push_back(lower(e, *s));
  std::vector<Expr**> targets;
  targets.reserve(del->expressions.size());
  for (Expr*& e : del->expressions) targets.push_back(&e);
  compute_first(targets, &draft_, s);
  if (s->rows > 10000) large_write_ = true;
  draft_.push(s, del, s->rows);
}

static bool changes_only_computed_labels(const Clause& c) {
  if (c.kind != ClauseKind::kSet && c.kind != ClauseKind::kRemove) return false;
  const std::vector<SetItem>& items = c.kind == ClauseKind::kSet ? c.as<SetClause>().items : c.as<RemoveClause>().items;
  return items.size() == 1 && !items[0].dynamic_labels.empty() &&
         std::ranges::all_of(items[0].dynamic_labels, ignores_labels);
}

void PlanBuilder::foreach_clause(const ForeachClause& c, PlanStream* s, const SlotSet& fixed) {
  note_writes(QueryType::kReadWrite);
  PlanForeach* each = draft_.node<PlanForeach>();
  each->slot = c.slot;
  each->list = lower(c.list, *s);
  std::vector<Expr**> sources;
  find_list_sources(&each->list, &sources);
  compute_first(sources, &draft_, s);
  PlanStream inner;
  inner.bound = s->bound;
  if (c.body.size() == 1 && changes_only_computed_labels(*c.body[0])) {
    // The writer joins the label changes of neighbouring rows, which spares it storing each combination in between.
    PlanUnwind* items = draft_.node<PlanUnwind>();
    items->slot = std::exchange(each->slot, kNoSlot);
    items->list = std::exchange(each->list, nullptr);
    draft_.leaf_or_top(&inner);
    inner.bound.insert(c.slot);
    draft_.push(&inner, items, inner.rows);
  }
  inner.bound.insert(c.slot);
  draft_.leaf_or_top(&inner);
  for (const Clause* body : c.body) clause(*body, &inner, fixed);
  each->left = s->top;
  each->right = inner.top;
  draft_.place(s, each, s->rows);
}

}  // namespace graft::cypher
