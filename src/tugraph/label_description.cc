#include "tugraph/label_description.h"

#include <nlohmann/json.hpp>

#include "cypher/functions/unicode.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using nlohmann::json;

[[noreturn]] void bad(const std::string& what) {
  throw_error(ErrorCode::kArgument, "The description of the label is not acceptable: " + what);
}

json parse(std::string_view text) {
  constexpr size_t kMaxBytes = size_t{256} << 10;  // the library checks neither time nor memory
  if (text.size() > kMaxBytes) bad("it is longer than 256 KiB");
  try {
    return json::parse(text);
  } catch (const json::exception& error) {
    bad(std::string("it is not JSON: ") + error.what());
  }
}

std::string text_of(const json& object, const char* key) {
  auto at = object.find(key);
  if (at == object.end() || !at->is_string()) bad(std::string("\"") + key + "\" must be a string");
  return at->get<std::string>();
}

bool flag_of(const json& object, const char* key) {
  auto at = object.find(key);
  if (at == object.end()) return false;
  if (!at->is_boolean()) bad(std::string("\"") + key + "\" must be true or false");
  return at->get<bool>();
}

std::vector<std::pair<std::string, std::string>> pairs_of(const json& list) {
  std::vector<std::pair<std::string, std::string>> pairs;
  if (!list.is_array()) bad("the pairs of labels must be a list such as [[\"person\", \"city\"]]");
  for (const json& pair : list) {
    if (!pair.is_array() || pair.size() != 2 || !pair[0].is_string() || !pair[1].is_string())
      bad("a pair of labels must be two strings");
    pairs.emplace_back(pair[0].get<std::string>(), pair[1].get<std::string>());
  }
  return pairs;
}

void read_property(const json& property, DescribedLabel* out) {
  if (!property.is_object()) bad("each of \"properties\" must be an object");
  graph::SchemaField field{text_of(property, "name"), to_upper(text_of(property, "type")),
                           flag_of(property, "optional")};
  const bool pair_unique = flag_of(property, "pair_unique");
  const Uniqueness uniqueness = uniqueness_of(flag_of(property, "unique"), pair_unique, out->schema.entity);
  if ((flag_of(property, "index") || pair_unique) && field.name != out->schema.primary)
    out->indexes.emplace_back(field.name, uniqueness);
  out->schema.fields.push_back(std::move(field));
}

}  // namespace

const graph::IndexDefinition* field_index(const graph::Catalog& catalog, const graph::LabelSchema& schema,
                                          std::string_view field) {
  for (const graph::IndexDefinition& index : catalog.indexes()) {
    if (index.kind == graph::IndexKind::kRange && index.entity == schema.entity && index.keys.size() == 1 &&
        index.labels_or_types[0] == schema.label_or_type && catalog.property_key_name(index.keys[0]) == field)
      return &index;
  }
  return nullptr;
}

Uniqueness uniqueness_of(bool unique, bool pair_unique, graph::EntityKind entity) {
  if (!pair_unique) return unique ? Uniqueness::kGlobal : Uniqueness::kNone;
  if (unique || entity == graph::EntityKind::kNode)
    throw_error(ErrorCode::kArgument, "pair_unique is for fields of edges, and cannot be given together with unique");
  return Uniqueness::kInPair;
}

std::vector<std::pair<std::string, std::string>> parse_end_labels(std::string_view text) {
  return pairs_of(parse(text));
}

DescribedLabel parse_label_description(std::string_view text, graph::EntityKind entity) {
  json object = parse(text);
  if (!object.is_object()) bad("it must be an object");
  bool node = entity == graph::EntityKind::kNode;
  DescribedLabel out;
  out.schema.entity = entity;
  out.name = text_of(object, "label");
  if (to_upper(text_of(object, "type")) != (node ? "VERTEX" : "EDGE"))
    bad(node ? "\"type\" must be \"VERTEX\"" : "\"type\" must be \"EDGE\"");
  if (node) out.schema.primary = text_of(object, "primary");
  if (!node && object.contains("constraints")) out.schema.end_labels = pairs_of(object["constraints"]);
  if (object.contains("properties")) {
    if (!object["properties"].is_array()) bad("\"properties\" must be a list");
    for (const json& property : object["properties"]) read_property(property, &out);
  }
  return out;
}

}  // namespace graft::cypher
