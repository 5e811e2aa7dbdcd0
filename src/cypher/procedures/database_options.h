#pragma once

// The options of a database as Cypher values: docs/databases.md.

#include <string_view>

#include "graph/access/database_records.h"
#include "graph/value/value.h"

namespace graft::cypher {

// value: null removes the option. Throws QueryError, which names the valid keys or values.
void set_database_option(std::string_view key, const graph::Value& value, graph::DatabaseOptions* options);
// A map of those that are set. Its values are valid for set_database_option.
graph::Value shown_database_options(const graph::DatabaseOptions& options);

// A duration, a text such as '90s' or 'PT1H', or 0. A month has 30 days. nullopt: it is none of these, or negative.
std::optional<uint64_t> duration_option_ms(graph::Value value);
graph::Value duration_of_ms(uint64_t ms);

}  // namespace graft::cypher
