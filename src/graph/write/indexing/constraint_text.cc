#include "graph/write/indexing/constraint_text.h"

#include "graph/catalog/shape_rules.h"

namespace graft::graph {
namespace {

std::string joined(const CatalogData& catalog, const std::vector<PropertyKeyId>& keys) {
  std::string text;
  for (PropertyKeyId key : keys) text += (text.empty() ? "" : ", ") + catalog.property_key_name(key);
  return text;
}

}  // namespace

Error creation_failed(const CatalogData& catalog, const ConstraintDefinition& c, const std::string& why) {
  static constexpr std::string_view kNames[] = {
      "UNIQUENESS",   "KEY",    "PROPERTY EXISTENCE", "PROPERTY TYPE", "LABEL EXISTENCE", "SOURCE LABEL",
      "TARGET LABEL", "CLOSED", "CONDITION",          "DEGREE",        "UNIQUE PAIR",     "ACYCLIC"};
  static_assert(std::size(kNames) == static_cast<size_t>(ConstraintKind::kAcyclic) + 1);
  bool node = c.entity == EntityKind::kNode;
  std::string type(kNames[static_cast<size_t>(c.kind)]);
  if (c.kind != ConstraintKind::kUnique || !node) type = (node ? "NODE " : "RELATIONSHIP ") + type;
  std::string keys = c.keys.empty() ? "" : " {" + joined(catalog, c.keys) + "}";
  std::string schema = node ? "(:" + catalog.label_name(c.label_or_type) + keys + ")"
                            : "()-[:" + catalog.type_name(c.label_or_type) + keys + "]-()";
  return {ErrorCode::kConstraintCreationFailed, "Unable to create Constraint( name='" + shown_name(c) + "', type='" +
                                                    type + "', schema=" + schema + " ):\n" + why};
}

}  // namespace graft::graph
