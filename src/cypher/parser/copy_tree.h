#pragma once

// Deep copies of syntax trees, for the passes that rewrite a tree in place. A node that stands in the original twice
// also stands in the copy twice. Nothing that such a pass changes is shared with the original.
//
// A copy still refers to the original's text, spellings, parts, most literals and commands other than SHOW.

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

Statement copy_tree(const Statement& statement, Arena* arena);
SingleQuery* copy_tree(const SingleQuery& query, Arena* arena);
Expr* copy_tree(const Expr& expression, Arena* arena);

}  // namespace graft::cypher
