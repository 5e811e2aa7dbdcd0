#pragma once

#include <optional>

#include "cypher/parser/ast.h"

namespace graft::cypher {

// all(), none() or NOT any(): true if and only if each element passes a test.
struct ElementTest {
  Slot variable;
  const Expr* list;
  Expr* predicate;
  bool negated;  // the predicate has to be false
};

inline std::optional<ElementTest> element_test_of(const Expr* e) {
  const bool not_any = e->kind == ExprKind::kNot && e->children[0]->kind == ExprKind::kAny;
  if (not_any) e = e->children[0];
  if (!not_any && e->kind != ExprKind::kAll && e->kind != ExprKind::kNone) return std::nullopt;
  return ElementTest{e->slot, e->children[0], e->children[1], e->kind != ExprKind::kAll};
}

}  // namespace graft::cypher
