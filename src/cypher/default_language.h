#pragma once

#include "cypher/parser/position.h"
#include "graph/read/view.h"

namespace graft::cypher {

// The language of the statements without a CYPHER prefix in the view's database. A snapshot has the language of its
// database. Thread-safe, and cheap enough for every lookup of a plan.
LanguageVersion default_language(const graph::GraphView& view);

}  // namespace graft::cypher
