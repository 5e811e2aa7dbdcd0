// SEARCH becomes a call of an internal procedure (procedures/search_clause.h) in front of its MATCH:
//
//   MATCH (n:A) SEARCH n IN (VECTOR INDEX i FOR v WHERE n.k > x LIMIT 5) SCORE AS s WHERE p
//   CALL search('i', v, 5) YIELD entity AS n, score AS s MATCH (n:A) WHERE p
//
// The call keeps the inner WHERE for the planner (planner/plan_search.cc).
// If n is bound already, the call keeps the hit that equals it. OPTIONAL MATCH puts both into OPTIONAL CALL (*) { }.

#include <algorithm>

#include "cypher/expression/mentions.h"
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

}  // namespace

Expr* Analyzer::constant(graph::Value value, Position position) {
  Expr* e = make(ExprKind::kLiteral, position);
  e->literal = std::move(value);
  return e;
}

// The predicate sees the candidate and the variables of earlier clauses.
void Analyzer::search_predicate(SearchSubclause* search, Scope scope) {
  const bool nodes = search->entity == graph::EntityKind::kNode;
  search->candidate = new_slot(search->variable, nodes ? SlotKind::kNode : SlotKind::kRelationship);
  declare(&scope, search->variable, search->candidate, type_of(nodes ? kNodeMask : kRelationshipMask),
          search->position);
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
  if (search.where != nullptr) {
    search_predicate(c->search, outer);
    call->search = c->search;
  }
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
  // A pattern in the predicate would take such a name for a new variable, and so match any user instead of the one.
  for (const std::string& name : entity_names_in(search.where, out_.slots)) {
    if (name == search.variable || before.contains(name) || !chain->scope.contains(name)) continue;
    fail("The WHERE inside SEARCH cannot use `" + name + "` of the same MATCH, because the search comes first: bind `" +
             name + "` in an earlier MATCH, or choose another name",
         search.where->position);
  }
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
  subquery->query = arena_->make<Query>();
  subquery->query->parts = {arena_->make<SingleQuery>()};
  subquery->query->parts[0]->clauses = {call, c, result};
  union_columns(subquery->query);
  chain->clauses.push_back(subquery);
}

}  // namespace graft::cypher
