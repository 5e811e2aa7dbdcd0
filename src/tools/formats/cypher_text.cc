#include "tools/formats/cypher_text.h"

#include <fmt/core.h>

#include "tools/formats/table_files.h"

namespace graft::tools {

std::string cypher_labels(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text.append(":").append(graph::quoted_name(name));
  return text;
}

std::string create_label_statement(graph::EntityKind entity, const graph::Value& description) {
  std::string json;
  append_json_value(description, &json);
  return fmt::format("CALL db.create{}LabelByJson({})", entity == graph::EntityKind::kNode ? "Vertex" : "Edge",
                     to_text(graph::Value::string(json)));
}

Result<std::string> properties_literal(const graph::Value& properties) {
  for (const auto& [key, value] : properties.as_map()) {
    if (value.type() == graph::ValueType::kBytes)
      return Error{ErrorCode::kUnsupported, "Cypher has no literal for a byte array: choose another --format"};
  }
  return graph::cypher_literal(properties, graph::Quotes::kDouble);
}

}  // namespace graft::tools
