#pragma once

// Constant folding: expressions that depend only on literals are evaluated once. One that fails is left until run time,
// when it may never be reached. So are those whose value could be large (lists, strings returned by functions).

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

// The whole tree; null stays null.
Expr* fold(Expr* e, Arena* arena);
// Only the top: its children are folded already.
Expr* fold_top(Expr* e, Arena* arena);

}  // namespace graft::cypher
