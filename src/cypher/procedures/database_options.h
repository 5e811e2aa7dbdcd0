#pragma once

// The options of a database as Cypher values: docs/develop/databases.md.

#include <string_view>

#include "graph/access/database_records.h"
#include "graph/value/value.h"

namespace graft::cypher {

class QueryContext;

// value: null removes the option. Throws QueryError, which names the valid keys or values.
void set_database_option(const QueryContext& context, std::string_view key, const graph::Value& value,
                         graph::DatabaseOptions* options);
// Returns a map of the options that are set. set_database_option() accepts each of the map's values.
graph::Value shown_database_options(const graph::DatabaseOptions& options);

// Converts a duration, a string such as '90s' or 'PT1H', or the number 0 to milliseconds. A month has 30 days. Returns
// nullopt for any other value and for a negative duration.
std::optional<uint64_t> duration_option_ms(graph::Value value);
graph::Value duration_of_ms(uint64_t ms);

}  // namespace graft::cypher
