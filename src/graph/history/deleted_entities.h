#pragma once

#include <map>

#include "graph/history/event.h"
#include "graph/read/resolved_entity.h"

namespace graft::graph {

struct DeletedEntities {
  std::map<EntityRef, DeletedEntity> by_id;
};

}  // namespace graft::graph
