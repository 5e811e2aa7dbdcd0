#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "graph/value/ids.h"

namespace graft::graph {

// The result of elementId(), also sent by Bolt 5: "4:graft:<id>" for nodes, "5:graft:<id>" for relationships. In
// databases other than 0, "graft-<database>" stands for "graft".
std::string node_element_id(DatabaseNo database, NodeId id);
std::string relationship_element_id(DatabaseNo database, RelationshipId id);

// The id in an element id of the given kind; nullopt if it is malformed, of the other kind or of another database.
std::optional<uint64_t> parse_element_id(DatabaseNo database, std::string_view text, bool relationship);
// The database of a node or relationship, or nullopt if the text is no element id.
std::optional<DatabaseNo> database_in_element_id(std::string_view text);

}  // namespace graft::graph
