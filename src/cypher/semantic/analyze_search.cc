// SEARCH becomes a call of an internal procedure (procedures/search_clause.h) in front of its MATCH:
//
//   MATCH (n:A) SEARCH n IN (VECTOR INDEX i FOR v WHERE n.k > x LIMIT 5) SCORE AS s WHERE p
//   CALL search('i', v, [['k', >, x]], 5) YIELD entity AS n, score AS s MATCH (n:A) WHERE p
//
// If n is bound already, the call keeps the hit that equals it. OPTIONAL MATCH puts both into OPTIONAL CALL (*) { }.

#include <algorithm>

#include "cypher/procedures/search_clause.h"
#include "cypher/search/search_filter.h"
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

// reversed: the property is the right operand.
std::optional<PropertyTest> property_test_of(ExprKind kind, bool reversed) {
  switch (kind) {
    case ExprKind::kEqual: return PropertyTest::kEqual;
    case ExprKind::kNotEqual: return PropertyTest::kNotEqual;
    case ExprKind::kLess: return reversed ? PropertyTest::kGreater : PropertyTest::kLess;
    case ExprKind::kLessEqual: return reversed ? PropertyTest::kGreaterEqual : PropertyTest::kLessEqual;
    case ExprKind::kGreater: return reversed ? PropertyTest::kLess : PropertyTest::kGreater;
    case ExprKind::kGreaterEqual: return reversed ? PropertyTest::kLessEqual : PropertyTest::kGreaterEqual;
    case ExprKind::kIn: return reversed ? std::nullopt : std::optional(PropertyTest::kIn);
    case ExprKind::kIsNull: return PropertyTest::kIsNull;
    case ExprKind::kIsNotNull: return PropertyTest::kIsNotNull;
    default: return std::nullopt;
  }
}

}  // namespace

Expr* Analyzer::constant(graph::Value value, Position position) {
  Expr* e = make(ExprKind::kLiteral, position);
  e->literal = std::move(value);
  return e;
}

void Analyzer::add_search_tests(Expr* predicate, const std::string& variable, const Scope& scope, Expr* tests) {
  if (predicate->kind == ExprKind::kAnd) {
    for (Expr* part : predicate->children) add_search_tests(part, variable, scope, tests);
    return;
  }
  const Position position = predicate->position;
  const auto add = [&](const Expr* property, PropertyTest test, Expr* value) {
    plain(value, scope, "SEARCH");
    tests->children.push_back(make(ExprKind::kList, position,
                                   {constant(graph::Value::string(property->name), position),
                                    integer(static_cast<size_t>(test), position), value}));
  };
  const bool negated = predicate->kind == ExprKind::kNot;
  if (const Expr* flag = negated ? predicate->children[0] : predicate; is_property_of(flag, variable))
    return add(flag, PropertyTest::kEqual, constant(graph::Value::boolean(!negated), position));
  const std::vector<Expr*>& operands = predicate->children;
  for (size_t side = 0; side < operands.size(); ++side) {
    const std::optional<PropertyTest> test = property_test_of(predicate->kind, side == 1);
    if (test && is_property_of(operands[side], variable))
      return add(operands[side], *test, operands.size() == 1 ? constant({}, position) : operands[1 - side]);
  }
  fail("The filter inside SEARCH must be tests of properties of `" + variable +
           "` joined by AND: comparisons, IN, IS NULL and IS NOT NULL. Write other predicates in a WHERE behind it",
       position);
}

// outer: without the variable of SEARCH.
CallProcedureClause* Analyzer::search_call(const SearchSubclause& search, bool nodes, const Scope& outer) {
  const Position position = search.position;
  Expr* name = search.index_parameter ? search.index_parameter : constant(graph::Value::string(search.index), position);
  plain(name, outer, "SEARCH");
  require(plain(search.query, outer, "SEARCH"), search.fulltext ? kStringMask : kListMask | kVectorMask, search.query);
  Expr* refinement = search.fulltext ? constant({}, position) : make(ExprKind::kList, position);
  if (search.where != nullptr) add_search_tests(search.where, search.variable, outer, refinement);
  if (search.analyzer != nullptr) {
    refinement = search.analyzer;
    require(plain(refinement, outer, "SEARCH"), kStringMask, refinement);
  }
  page_count(search.skip, "SKIP");
  page_count(search.limit, "LIMIT");
  auto* call = arena_->make<CallProcedureClause>();
  call->position = position;
  call->name = search.fulltext ? kFulltextSearchProcedure : kVectorSearchProcedure;
  call->has_arguments = call->has_yield = true;
  call->arguments = {name,       constant(graph::Value::boolean(nodes), position), search.query,
                     refinement, search.skip ? search.skip : integer(0, position), search.limit};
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
