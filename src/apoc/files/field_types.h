#pragma once

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// Converts a value, or each item of a list, to the type that the file names. An unknown type name leaves the value
// unchanged. `system` is the default coordinate system or time zone.
Value converted(QueryContext& context, const Value& value, const std::string& type, const std::string& system = "");

}  // namespace graft::cypher::apoc
