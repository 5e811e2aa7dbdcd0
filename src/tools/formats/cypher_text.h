#pragma once

// Parts of the Cypher statements that the tools write.

#include <string>
#include <vector>

#include "base/result.h"
#include "graph/value/cypher_text.h"

namespace graft::tools {

std::string cypher_labels(const std::vector<std::string>& names);  // :`a`:`b`
// description: a typed label, as in TuGraph's import configuration.
std::string create_label_statement(graph::EntityKind entity, const graph::Value& description);
// The literal for a map of storable values. kUnsupported: Cypher has no byte array literal.
Result<std::string> properties_literal(const graph::Value& properties);

}  // namespace graft::tools
