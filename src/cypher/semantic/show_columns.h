#pragma once

#include <string>
#include <vector>

#include "cypher/parser/ast.h"

namespace graft::cypher {

struct ShowColumn {
  std::string name;
  bool by_default;              // shown without YIELD
  bool is_of_cypher25 = false;  // Cypher 5 shows it only if YIELD names it
};
// The columns of a SHOW command, as in Neo4j 5.
const std::vector<ShowColumn>& show_columns(ShowKind kind);

}  // namespace graft::cypher
