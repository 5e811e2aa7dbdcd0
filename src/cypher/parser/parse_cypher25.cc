// The clauses, patterns and expressions that Cypher 25 adds. The parser desugars most of them to older constructs.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

void Parser::needs_cypher25(std::string_view what) const {
  if (only_cypher5_)
    fail(std::string(what) + " is not part of Cypher 5: begin with CYPHER 25, or with neither", here());
}

Clause* Parser::cypher25_clause() {
  if (!is_word("LET") && !is_word("FILTER") && !is_word("FOR")) return nullptr;
  needs_cypher25(token().raw);
  if (word("LET")) return let_clause();
  if (word("FILTER")) {
    ProjectionClause* filter = arena_->make<ProjectionClause>(ClauseKind::kWith);
    filter->spelling = ProjectionClause::kFilter;
    filter->star = true;
    keyword("WHERE");
    filter->where = expression();
    return filter;
  }
  expect_word("FOR");
  UnwindClause* unwind = arena_->make<UnwindClause>();
  unwind->variable_position = here();
  unwind->variable = expect_name("a variable");
  expect_word("IN");
  unwind->list = expression();
  return unwind;
}

ProjectionClause* Parser::let_clause() {
  ProjectionClause* let = arena_->make<ProjectionClause>(ClauseKind::kWith);
  let->spelling = ProjectionClause::kLet;
  let->star = true;
  do {
    ProjectionItem item;
    item.has_alias = true;
    item.alias_position = here();
    item.name = expect_name("a variable");
    expect_symbol("=");
    item.expression = expression();
    let->items.push_back(std::move(item));
  } while (symbol(","));
  return let;
}

// GROUP BY ALL | () | expression, ...
void Parser::group_by(ProjectionClause* out) {
  if (!is_word("GROUP") || !is_word("BY", 1)) return;
  needs_cypher25("GROUP BY");
  next_ += 2;
  const bool all = is_word("ALL") && !is_symbol("(", 1) && !is_symbol(",", 1) && !is_symbol(".", 1);
  out->grouping = all ? ProjectionClause::kByAll : ProjectionClause::kByKeys;
  if (all) {
    ++next_;
  } else if (is_symbol("(") && is_symbol(")", 1)) {
    next_ += 2;
  } else {
    out->keys = expression_list();
  }
}

bool Parser::path_mode_starts() const { return is_word("WALK") || is_word("TRAIL") || is_word("ACYCLIC"); }

void Parser::path_mode(PathPattern* path) {
  if (!path_mode_starts()) return;
  needs_cypher25(token().raw);
  path->mode = is_word("WALK") ? PathMode::kWalk : is_word("TRAIL") ? PathMode::kTrail : PathMode::kAcyclic;
  ++next_;
}

// After n IS [NOT]: [LABELED] Label&Other. In Cypher 5 a label may be called Labeled.
Expr* Parser::label_test(Expr* subject, bool negated, Position position) {
  if (negated && only_cypher5_) unexpected();
  const Reading preferred = language_ == LanguageVersion::kCypher25 ? Reading::kKeyword : Reading::kName;
  if (is_word("LABELED") && !only_cypher5_ && choose_reading(preferred) == Reading::kKeyword) ++next_;
  Expr* test = make(ExprKind::kHasLabels, position, {subject});
  test->labels = label_expression(false);
  return negated ? make(ExprKind::kNot, position, {test}) : test;
}

// property_exists(n, key) is CASE WHEN n IS NOT NULL THEN n.key IS NOT NULL END.
Expr* Parser::property_exists() {
  const Position position = here();
  next_ += 2;
  const Position subject_position = here();
  Expr* subject = variable(expect_name("a variable"), subject_position);
  expect_symbol(",");
  Expr* property = make(ExprKind::kProperty, here(), {subject});
  property->name = expect_name("a property key");
  expect_symbol(")");
  return make(ExprKind::kCase, position,
              {make(ExprKind::kIsNotNull, position, {subject}), make(ExprKind::kIsNotNull, position, {property})});
}

Expr* Parser::call(std::string_view function, Position position, std::vector<Expr*> arguments) {
  Expr* e = make(ExprKind::kFunction, position, std::move(arguments));
  e->name = function;
  return e;
}

// Only a comma tells PATH [a, r, b] from an item of a variable that is called `path`.
bool Parser::path_constructor_starts() const {
  if (!is_word("PATH") || !is_symbol("[", 1)) return false;
  for (size_t at = next_ + 2; std::cmp_less(at, token(1).match); ++at) {
    if (is_symbol(",", at - next_)) return true;
    if (tokens_[at].match > 0) at = static_cast<size_t>(tokens_[at].match);
  }
  return false;
}

Expr* Parser::path_constructor() {
  needs_cypher25("PATH [...]");
  const Position position = here();
  next_ += 2;
  const bool bar = std::exchange(no_bar_, false);
  Expr* path = call("path.of", position, expression_list());
  expect_symbol("]");
  no_bar_ = bar;
  if (path->children.size() % 2 == 0)
    fail("PATH [...] takes nodes and relationships in turn, and ends with a node", position);
  return path;
}

// s'a{x}b' is 'a' || toString(x) || 'b'.
Expr* Parser::interpolated_string() {
  needs_cypher25("An interpolated string");
  const Position position = here();
  const auto text = [&] {
    Expr* e = make(ExprKind::kLiteral, here());
    e->literal = graph::Value::string(tokens_[next_++].value);
    return e;
  };
  const bool bar = std::exchange(no_bar_, false);
  Expr* out = text();
  for (bool more = true; more;) {
    const Position at = here();
    Expr* value = call("toString", at, {expression()});
    more = token().kind == TokenKind::kStringMiddle;
    if (!more && token().kind != TokenKind::kStringTail) {
      expected("}");
      unexpected();
    }
    out = make(ExprKind::kConcat, position, {make(ExprKind::kConcat, position, {out, value}), text()});
  }
  no_bar_ = bar;
  return out;
}

}  // namespace graft::cypher
