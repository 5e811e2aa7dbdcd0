// Annotations such as @Author(name: 'Maja'). They are meant for tools that read the text, so the parser only checks
// them.

#include <algorithm>

#include <absl/container/flat_hash_set.h>

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {
namespace {

// The type of a literal with or without a sign. Any other expression counts as null.
graph::ValueType literal_type(const Expr* e) {
  const bool has_sign = e->kind == ExprKind::kNegate || e->kind == ExprKind::kPlus;
  const Expr* literal = has_sign ? e->children[0] : e;
  if (literal->kind != ExprKind::kLiteral || (has_sign && !literal->literal.is_number()))
    return graph::ValueType::kNull;
  return literal->literal.type();
}

bool is_literal_or_list(const Expr* e) {
  if (e->kind != ExprKind::kList) return literal_type(e) != graph::ValueType::kNull;
  return std::ranges::all_of(e->children, [&](const Expr* item) {
    return literal_type(item) != graph::ValueType::kNull && literal_type(item) == literal_type(e->children[0]);
  });
}

}  // namespace

bool Parser::annotations() {
  const size_t first = next_;
  while (is_symbol("@")) {
    needs_cypher25("An annotation");
    ++next_;
    expect_name("the name of an annotation");
    expect_symbol("(");
    if (is_name() && is_symbol(":", 1)) named_annotation_values();
    else if (!is_symbol(")")) annotation_value();
    expect_symbol(")");
  }
  return next_ > first;
}

void Parser::named_annotation_values() {
  absl::flat_hash_set<std::string> names;
  do {
    const Position position = here();
    if (!names.insert(expect_name("the name of a parameter")).second)
      fail("The parameters of an annotation need different names", position);
    expect_symbol(":");
    annotation_value();
  } while (symbol(","));
}

void Parser::annotation_value() {
  const Position position = here();
  const Expr* value = expression();
  if (value->kind == ExprKind::kMap ? std::ranges::all_of(value->children, is_literal_or_list)
                                    : is_literal_or_list(value))
    return;
  fail("An annotation takes only literal strings, numbers and booleans, lists of one of these types, and maps of those",
       position);
}

}  // namespace graft::cypher
