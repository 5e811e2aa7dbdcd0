#pragma once

// Reads a database over Bolt. Calls in one transaction of the client see the same version.

#include <functional>

#include "tools/client/client.h"
#include "tools/formats/export_manifest.h"

namespace graft::tools {

struct ExportedEntity {
  graph::Value id, start, end;     // integers; nodes have no ends
  std::vector<std::string> names;  // sorted labels, or the type
  graph::Value properties;         // a map
};

// Shows progress under that title. Returns the number of entities.
Result<uint64_t> read_entities(Client& client, graph::EntityKind entity, const std::string& title,
                               const std::function<Status(const ExportedEntity&)>& visit);

// Sets the schema, the catalog and the state sums. kForbidden: the user may not see everything.
Status read_schema(Client& client, ExportManifest* manifest);

}  // namespace graft::tools
