#pragma once

// Reads a database of Graft or Neo4j over Bolt.

#include <functional>

#include "tools/client/client.h"
#include "tools/export/schema_rules.h"
#include "tools/formats/export_manifest.h"

namespace graft::tools {

struct ExportedEntity {
  graph::Value id, start, end;     // integers; nodes have no ends
  std::vector<std::string> names;  // sorted labels, or the type
  graph::Value properties;         // a map
};

// All calls within `read` see the same version. Graft keeps one for them. Neo4j cannot: if it commits anything
// meanwhile, the result is source_changed().
Status read_one_version(Client& client, const std::function<Status()>& read);
Error source_changed();

Result<uint64_t> count_entities(Client& client, graph::EntityKind entity);
// Shows progress under that title. Returns the number of entities.
Result<uint64_t> read_entities(Client& client, graph::EntityKind entity, const std::string& title,
                               const std::function<Status(const ExportedEntity&)>& visit);

// Sets the description and the state sums, which only Graft has. kForbidden: the user may not see everything.
Status read_catalog(Client& client, ExportManifest* manifest);
// The same, and the schema.
Result<std::vector<SchemaRule>> read_schema(Client& client, ExportManifest* manifest);

}  // namespace graft::tools
