// SEARCH becomes a call of an internal procedure (procedures/search_clause.h) in front of its MATCH:
//
//   MATCH (n)-->(m) SEARCH n IN (VECTOR INDEX i FOR v WHERE n.k > x LIMIT 5) SCORE AS s WHERE m.k = 1 AND s > 0.5
//   CALL search('i', v, 5) YIELD entity AS n, score AS s MATCH (n)-->(m) WHERE m.k = 1 AND s > 0.5
//
// The call keeps a filter for the planner (planner/plan_search.cc). It consists of the inner WHERE and of what the
// MATCH demands of a hit, here `n.k > x AND EXISTS { (n)-->(m) WHERE m.k = 1 }`. If n is bound already, the call keeps
// the hit that equals it. OPTIONAL MATCH puts both into OPTIONAL CALL (*) { }.

#include <algorithm>

#include "cypher/expression/mentions.h"
#include "cypher/parser/copy_tree.h"
#include "cypher/procedures/search_clause.h"
#include "cypher/semantic/analyzer_impl.h"

namespace graft::cypher {
namespace {

// Whether SEARCH's variable is a node or a single relationship in the patterns. Returns nullopt if it is neither.
std::optional<graph::EntityKind> searched_entity(const MatchClause& match) {
  for (const PathPattern* path : match.patterns) {
    for (const PatternPart* part : path->parts) {
      if (part->node != nullptr && part->node->variable == match.search->variable) return graph::EntityKind::kNode;
      const RelationshipPattern* r = part->relationship;
      if (r != nullptr && !r->var_length && r->variable == match.search->variable)
        return graph::EntityKind::kRelationship;
    }
  }
  return std::nullopt;
}

bool is_property_of(const Expr* e, const std::string& variable) {
  return e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable &&
         e->children[0]->name == variable;
}

// The names of the nodes and relationships in the predicate, also those that its own patterns declare.
std::vector<std::string> entity_names_in(const Expr* predicate, const std::vector<SlotInfo>& slots) {
  SlotSet mentioned;
  collect_slots(predicate, &mentioned);
  mentioned.erase(kNoSlot);
  std::vector<std::string> names;
  for (const Slot slot : mentioned) {
    const SlotInfo& info = slots[static_cast<size_t>(slot)];
    if (!info.anonymous && info.kind != SlotKind::kValue) names.push_back(info.name);
  }
  return names;
}

void add_conjuncts_of(Expr* e, std::vector<Expr*>* conjuncts) {
  if (e == nullptr) return;
  if (e->kind != ExprKind::kAnd) return conjuncts->push_back(e);
  for (Expr* child : e->children) add_conjuncts_of(child, conjuncts);
}

Query* query_with(std::vector<Clause*> clauses, Arena* arena) {
  auto* query = arena->make<Query>();
  query->position = clauses[0]->position;
  query->parts = {arena->make<SingleQuery>()};
  query->parts[0]->clauses = std::move(clauses);
  return query;
}

MatchClause* copy_of_pattern_and_where(MatchClause match, Arena* arena) {
  match.optional = false;
  match.hints.clear();
  match.search = nullptr;
  SingleQuery query;
  query.clauses = {&match};
  return &copy_tree(query, arena)->clauses[0]->as<MatchClause>();
}

// Whether the pattern is (n) or ()-[r]-() with any conditions on the searched entity, and none on others.
bool has_only_searched_entity(const MatchClause& match, const SlotSet& others) {
  const graph::EntityKind entity = match.search->entity;
  const PathPattern& path = *match.patterns[0];
  if (match.patterns.size() > 1 || path.where != nullptr || path.selector != PathSelector::kNone) return false;
  if (path.slot != kNoSlot) return false;
  if (entity == graph::EntityKind::kNode) return path.parts.size() == 1;
  const auto is_any_node = [](const NodePattern* n) {
    return !n->bound && n->labels == nullptr && n->properties == nullptr && n->where == nullptr;
  };
  if (path.parts.size() != 3 || !is_any_node(path.parts[0]->node) || !is_any_node(path.parts[2]->node)) return false;
  const RelationshipPattern& r = *path.parts[1]->relationship;
  const bool has_fixed_type = r.types == nullptr || r.types->kind == LabelExprKind::kName;
  return path.parts[0]->node->slot != path.parts[2]->node->slot && (has_fixed_type || others.empty()) &&
         slots_of(r.properties, others).empty() && slots_of(r.where, others).empty();
}

}  // namespace

Expr* Analyzer::constant(graph::Value value, Position position) {
  Expr* e = make(ExprKind::kLiteral, position);
  e->literal = std::move(value);
  return e;
}

Expr* Analyzer::conjunction(std::vector<Expr*> conjuncts, Position position) {
  if (conjuncts.size() < 2) return conjuncts.empty() ? nullptr : conjuncts[0];
  return make(ExprKind::kAnd, position, std::move(conjuncts));
}

// The labels, properties and WHERE of a node or relationship in a pattern, as predicates on its variable.
std::vector<Expr*> Analyzer::conditions_of(const PatternPart& element, const std::string& variable, Position position) {
  const NodePattern* node = element.node;
  LabelExpr* labels = node != nullptr ? node->labels : element.relationship->types;
  const Expr* properties = node != nullptr ? node->properties : element.relationship->properties;
  const auto entity = [&] {
    Expr* e = make(ExprKind::kVariable, position);
    e->name = variable;
    return e;
  };
  std::vector<Expr*> conditions;
  if (labels != nullptr) conditions.emplace_back(make(ExprKind::kHasLabels, position, {entity()}))->labels = labels;
  for (size_t i = 0; properties != nullptr && i < properties->names.size(); ++i) {
    Expr* property = make(ExprKind::kProperty, position, {entity()});
    property->name = properties->names[i];
    conditions.push_back(make(ExprKind::kEqual, position, {property, properties->children[i]}));
  }
  add_conjuncts_of(node != nullptr ? node->where : element.relationship->where, &conditions);
  return conditions;
}

// The predicates, not yet analysed, that an entity has to pass for the MATCH to have a row with it. `written` is a copy
// of the clause from before its analysis. Conditions on the score, and random ones, are left to the hits.
std::vector<Expr*> Analyzer::conditions_on_hit(MatchClause* analysed, MatchClause* written, const SlotSet& others,
                                               Slot score) {
  const SearchSubclause& search = *analysed->search;
  SlotSet read_by_patterns;
  for (const PathPattern* path : analysed->patterns) collect_slots(path, &read_by_patterns);
  const auto is_random = [](const PathPattern* path) { return has_random_call(path); };
  if (read_by_patterns.contains(score) || std::ranges::any_of(analysed->patterns, is_random)) {
    fail(
        "The pattern applies before SEARCH, so it can use neither the score nor a random value: move that condition "
        "into the WHERE of the MATCH",
        analysed->patterns[0]->position);
  }

  std::vector<Expr*> conjuncts, copies, on_hit, on_others;
  add_conjuncts_of(analysed->where, &conjuncts);
  add_conjuncts_of(written->where, &copies);
  GRAFT_CHECK(conjuncts.size() == copies.size());
  for (size_t i = 0; i < conjuncts.size(); ++i) {
    if (!slots_of(conjuncts[i], {score}).empty() || has_random_call(conjuncts[i])) continue;
    const bool reads_others = !slots_of(conjuncts[i], others).empty();
    (reads_others ? on_others : on_hit).push_back(copies[i]);
    if (!reads_others && has_volatile_call(conjuncts[i])) conjuncts[i] = nullptr;  // a second call may disagree
  }
  if (std::erase(conjuncts, nullptr) > 0) analysed->where = conjunction(std::move(conjuncts), search.position);
  if (on_others.empty() && has_only_searched_entity(*analysed, others)) {
    const PatternPart& element = *written->patterns[0]->parts[search.entity == graph::EntityKind::kNode ? 0 : 1];
    on_hit.insert_range(on_hit.begin(), conditions_of(element, search.variable, search.position));
    return on_hit;
  }
  written->where = conjunction(std::move(on_others), search.position);
  Expr* exists = make(ExprKind::kExists, written->position);
  exists->query = query_with({written}, arena_);
  on_hit.push_back(exists);
  return on_hit;
}

// The filter sees the candidate and the variables of earlier clauses.
void Analyzer::search_filter(SearchSubclause* search, std::vector<Expr*> of_match, Scope scope,
                             const Scope& of_clause) {
  const bool nodes = search->entity == graph::EntityKind::kNode;
  search->candidate = new_slot(search->variable, nodes ? SlotKind::kNode : SlotKind::kRelationship);
  declare(&scope, search->variable, search->candidate, type_of(nodes ? kNodeMask : kRelationshipMask),
          search->position);
  for (Expr* condition : of_match) predicate(condition, scope, "WHERE");
  if (search->where != nullptr) {
    inner_search_predicate(search, scope, of_clause);
    of_match.push_back(search->where);
  }
  search->where = conjunction(std::move(of_match), search->position);
}

void Analyzer::inner_search_predicate(SearchSubclause* search, const Scope& scope, const Scope& of_clause) {
  // The filters `n.flag` and `NOT n.flag` are comparisons, which values of other types do not pass.
  for (std::vector<Expr**> parts = {&search->where}; !parts.empty();) {
    Expr*& part = *parts.back();
    parts.pop_back();
    const bool negated = part->kind == ExprKind::kNot;
    if (part->kind == ExprKind::kAnd) {
      for (Expr*& child : part->children) parts.push_back(&child);
    } else if (Expr* flag = negated ? part->children[0] : part; is_property_of(flag, search->variable)) {
      part = make(ExprKind::kEqual, part->position, {flag, constant(graph::Value::boolean(!negated), part->position)});
    }
  }
  predicate(search->where, scope, "SEARCH");
  // A pattern in the predicate would take such a name for a new variable, and so match any user instead of the one.
  for (const std::string& name : entity_names_in(search->where, out_.slots)) {
    if (scope.contains(name) || !of_clause.contains(name)) continue;
    fail("The WHERE inside SEARCH cannot use `" + name +
             "` of the same MATCH: move the condition into the WHERE of the MATCH, or choose another name",
         search->where->position);
  }
}

// outer: without the variable of SEARCH.
CallProcedureClause* Analyzer::search_call(const SearchSubclause& search, bool nodes, const Scope& outer) {
  const Position position = search.position;
  Expr* name = search.index_parameter ? search.index_parameter : constant(graph::Value::string(search.index), position);
  plain(name, outer, "SEARCH");
  require(plain(search.query, outer, "SEARCH"), search.fulltext ? kStringMask : kListMask | kVectorMask, search.query);
  Expr* analyzer = search.analyzer != nullptr ? search.analyzer : constant({}, position);
  if (search.analyzer != nullptr) require(plain(analyzer, outer, "SEARCH"), kStringMask, analyzer);
  page_count(search.skip, "SKIP");
  page_count(search.limit, "LIMIT");
  auto* call = arena_->make<CallProcedureClause>();
  call->position = position;
  call->name = search.fulltext ? kFulltextSearchProcedure : kVectorSearchProcedure;
  call->has_arguments = call->has_yield = true;
  call->arguments = {name,     constant(graph::Value::boolean(nodes), position), search.query,
                     analyzer, search.skip ? search.skip : integer(0, position), search.limit};
  note_effects(*procedures_.find(call->name), *call);
  return call;
}

void Analyzer::append_search(MatchClause* c, Chain* chain) {
  const SearchSubclause& search = *c->search;
  const Position position = search.position;
  const std::optional<graph::EntityKind> entity = searched_entity(*c);
  if (!entity)
    fail("The variable `" + search.variable + "` in SEARCH must be a node or relationship of the same MATCH", position);
  const bool nodes = *entity == graph::EntityKind::kNode;
  const Scope before = chain->scope;
  Scope outer = before;
  const bool bound = outer.erase(search.variable) != 0;
  CallProcedureClause* call = search_call(search, nodes, outer);
  c->search->entity = *entity;
  MatchClause* written = copy_of_pattern_and_where(*c, arena_);
  const Slot hit = new_slot(bound ? "" : search.variable), score = new_slot(search.score);
  call->yields = {{"entity", search.variable, position, hit}, {"score", search.score, position, score}};
  if (bound) {
    const Slot own = before.find(search.variable)->second.slot;
    check_not_dropped(search.variable, before.find(search.variable)->second, position);
    call->where = make(ExprKind::kEqual, position, {reference(hit, position), reference(own, position)});
  } else {
    declare(&chain->scope, search.variable, hit, type_of(nodes ? kNodeMask : kRelationshipMask), position);
  }
  if (!search.score.empty()) declare(&chain->scope, search.score, score, type_of(kFloatMask), search.score_position);
  match(c, &chain->scope);
  SlotSet others;
  for (const auto& [name, variable] : chain->scope) {
    if (!before.contains(name) && variable.slot != hit && variable.slot != score) others.insert(variable.slot);
  }
  search_filter(c->search, conditions_on_hit(c, written, others, score), outer, chain->scope);
  if (search.where != nullptr) call->search = c->search;
  if (!std::exchange(c->optional, false)) {
    chain->clauses.insert(chain->clauses.end(), {call, c});
    return;
  }

  auto* result = arena_->make<ProjectionClause>(ClauseKind::kReturn);
  const auto add_column = [&](const std::string& name, Slot slot) {
    result->items.push_back({reference(slot, position), name, true, position, slot});
  };
  if (search.score.empty()) add_column("", score);  // a subquery without columns would not multiply rows
  for (const auto& [name, variable] : chain->scope)
    if (!before.contains(name)) add_column(name, variable.slot);
  auto* subquery = arena_->make<CallSubqueryClause>();
  subquery->position = result->position = c->position;
  subquery->optional = subquery->has_scope = true;
  subquery->query = query_with({call, c, result}, arena_);
  union_columns(subquery->query);
  chain->clauses.push_back(subquery);
}

}  // namespace graft::cypher
