#pragma once

#include <map>
#include <optional>
#include <string>

#include "cypher/runtime/query_context.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

// Gives the entities in the rows of one run of a part the ids that they have in the statement around the part.
class EntityExport {
 public:
  // `source` is the part's graph, or nullopt if that is the statement's own.
  EntityExport(QueryContext& statement, std::optional<graph::ForeignGraph> source)
      : statement_(statement), source_(std::move(source)) {}

  // `made` holds the part's virtual entities, or is null.
  graph::Value exported(const graph::Value& value, const graph::MadeEntities* made);

 private:
  uint64_t exported_id(uint64_t id, const graph::MadeEntities* made);

  QueryContext& statement_;
  const std::optional<graph::ForeignGraph> source_;
  std::optional<uint64_t> tag_;               // the statement keeps the graph only once an entity has come from it
  std::map<uint64_t, uint64_t> virtual_ids_;  // by the id in the part
};

}  // namespace graft::cypher
