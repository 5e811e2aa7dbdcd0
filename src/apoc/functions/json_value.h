#pragma once

// JSON as APOC reads and writes it. All of these throw QueryError and keep to the statement's limits.

#include <string>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

// Parses a sequence of JSON values, such as JSON Lines. Comments, single quotes, unquoted keys and a byte order mark
// are accepted too. An error has the code kArgument, and its message begins with `subject`.
graph::List values_of_json(QueryContext& context, std::string_view text, std::string_view subject = "The text");

// Parses the first JSON value in a string. A value that is not a string is returned unchanged.
graph::Value parsed_if_text(QueryContext& context, const graph::Value& value);

enum class JsonKeys : uint8_t { kAsGiven, kSorted, kSortedIgnoringCase };

// Writes JSON. An entity becomes an object with its id, type and properties. A path becomes a list of such objects, and
// a temporal value becomes a string.
std::string json_of_value(QueryContext& context, const graph::Value& value, JsonKeys keys = JsonKeys::kAsGiven);

struct JsonPathOptions {
  bool missing_as_null = true;  // a map that lacks the path's last key gives null instead of nothing
  bool always_list = false;
};

// Evaluates a JSONPath: $, .key, ['key'], [1], [-1], [0, 2], [1:3], * and .. for all depths, and filters of one
// comparison such as [?(@.price < 10)]. A path that can match several values returns a list. Any other path returns
// the value, or null. An empty path returns `root`, and a final .length() returns the size of a list.
graph::Value json_path(QueryContext& context, const graph::Value& root, std::string_view path,
                       JsonPathOptions options = {});

}  // namespace graft::cypher
