#pragma once

// Users' queries depend on the stored mapping, so a new guess counts only where that mapping is silent.

#include "tools/follow/position.h"

namespace graft::tools::follow {

using Problems = std::map<std::string, Error>;                 // by table
using Predecessors = std::map<std::string, const OwnedPart*>;  // by the tables' present names

// Finds the part that each table continues. A name counts for more than an object id, because migrations replace a
// table by giving its name to a copy.
Predecessors find_predecessors(const Position& position, const RelationalSchema& schema);

// Gives the stored labels, forms, types and directions to a guessed mapping, in which all tables with a predecessor are
// nodes. Returns the join tables whose ends are missing.
Problems extend_mapping(const Position& position, const Predecessors& predecessors, Model* model);

}  // namespace graft::tools::follow
