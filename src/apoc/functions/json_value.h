#pragma once

// JSON as APOC reads and writes it. All of these throw QueryError and keep to the statement's limits.

#include <string>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The values of a text that holds any number of them, one after the other, as JSON Lines does. Beyond JSON it takes
// comments, single quotes, keys without quotes and a byte order mark. subject: begins the error message (kArgument).
graph::List values_of_json(QueryContext& context, std::string_view text, std::string_view subject = "The text");

// The first value in a string of JSON. Any other value stands for itself.
graph::Value parsed_if_text(QueryContext& context, const graph::Value& value);

enum class JsonKeys : uint8_t { kAsGiven, kSorted, kSortedIgnoringCase };

// Nodes and relationships become objects with id, type and properties, a path a list of them, temporal values text.
std::string json_of_value(QueryContext& context, const graph::Value& value, JsonKeys keys = JsonKeys::kAsGiven);

struct JsonPathOptions {
  bool missing_as_null = true;  // a map that lacks the path's last key gives null instead of nothing
  bool always_list = false;
};

// What a JSONPath selects: $, .key, ['key'], [1], [-1], [0, 2], [1:3], * and .. for all depths, and filters of one
// comparison such as [?(@.price < 10)]. A path that can match several values gives a list; any other gives the value,
// or null. An empty path gives the whole; .length() at its end gives the size of a list.
graph::Value json_path(QueryContext& context, const graph::Value& root, std::string_view path,
                       JsonPathOptions options = {});

}  // namespace graft::cypher
