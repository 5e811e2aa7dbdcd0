// Cypher's own functions with regular expressions.
#include "cypher/functions/function_helpers.h"
#include "cypher/regex/regex_search.h"

namespace graft::cypher {
namespace {

graph::Value string_regex_replace(QueryContext& context, Arguments args) {
  return graph::Value::string(replace_matches(context, args[0].as_string(), args[1].as_string(), args[2].as_string()));
}

}  // namespace

void add_regex_functions(FunctionTable& table) {
  table.scalar("string.regexReplace(original :: STRING, regex :: STRING, replacement :: STRING) :: STRING", "String",
               string_regex_replace, "A string with each match of a regular expression replaced; $1 is a group.");
}

}  // namespace graft::cypher
