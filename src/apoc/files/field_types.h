#pragma once

#include "apoc/procedures/definition.h"

namespace graft::cypher::apoc {

// Converts a value, or each item of a list, to the type that the file names. An unknown type name leaves the value
// unchanged. `system` is the default coordinate system or time zone.
Value converted(QueryContext& context, const Value& value, const std::string& type, const std::string& system = "");

// The same for a field of a CSV file, where a text that is no number becomes null. `type` comes from csv_type().
Value converted_csv_field(QueryContext& context, const Value& value, const std::string& type,
                          const std::string& system);

// Returns the full name of a type that a CSV header or mapping may abbreviate, such as "bool" or "local_time".
std::string csv_type(std::string_view name);

}  // namespace graft::cypher::apoc
