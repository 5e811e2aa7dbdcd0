#pragma once

// Names and values as parts of a Cypher statement.

#include <string>
#include <vector>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::tools {

std::string cypher_name(std::string_view name);                    // `name`
std::string cypher_labels(const std::vector<std::string>& names);  // :`a`:`b`
// description: a typed label, as in TuGraph's import configuration.
std::string create_label_statement(graph::EntityKind entity, const graph::Value& description);
// The literal for a storable value, or a map of them. kUnsupported: Cypher has no byte array literal.
Result<std::string> cypher_literal(const graph::Value& value);

}  // namespace graft::tools
