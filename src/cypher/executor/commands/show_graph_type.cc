// Reads the graph type from the constraints, and prints it in Neo4j's canonical form.

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "cypher/executor/commands/graph_type.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/value/cypher_text.h"
#include "graph/write/indexing/constraint_text.h"

namespace graft::cypher {
namespace {

using graph::ConstraintKind;
using graph::EntityKind;
using graph::quoted_name;

ElementName element_name_of(const graph::Catalog& catalog, const graph::ConstraintDefinition& c) {
  return {c.entity,
          c.entity == EntityKind::kNode ? catalog.label_name(c.label_or_type) : catalog.type_name(c.label_or_type)};
}

std::string declared_type_text(const ElementType::Property& property) {
  const std::string type = property.type.empty() ? "ANY" : property.type;
  return property.is_required ? absl::StrReplaceAll(type, {{" | ", " NOT NULL | "}}) + " NOT NULL" : type;
}

// :`Label`, with an arrow if it identifies an element type.
std::string reference_text(const ElementName& name, const ElementTypes& all) {
  return name.second.empty() ? "" : ":" + quoted_name(name.second) + (all.contains(name) ? " =>" : "");
}

std::string constraint_in_graph_type(const graph::Catalog& catalog, const graph::ConstraintDefinition& c,
                                     const ElementTypes& all) {
  const std::string head = "CONSTRAINT " + quoted_name(c.name) + " ";
  if (graph::is_shape_rule(c.kind)) return head + graph::requirement_text(catalog, c);
  const bool is_node = c.entity == EntityKind::kNode;
  const std::string variable = is_node ? "`n`" : "`r`";
  const std::string subject = variable + reference_text(element_name_of(catalog, c), all);
  const std::string keys = absl::StrJoin(c.keys, ", ", [&](std::string* out, graph::PropertyKeyId key) {
    *out += variable + "." + quoted_name(catalog.property_key_name(key));
  });
  const std::string predicate = c.kind == ConstraintKind::kUnique   ? "UNIQUE"
                                : c.kind == ConstraintKind::kKey    ? "KEY"
                                : c.kind == ConstraintKind::kExists ? "NOT NULL"
                                                                    : ":: " + c.property_type;
  return fmt::format("{}FOR {} REQUIRE ({}) IS {}", head, is_node ? "(" + subject + ")" : "()-[" + subject + "]->()",
                     keys, predicate);
}

}  // namespace

ElementTypes element_types(const graph::Catalog& catalog) {
  ElementTypes elements;
  for (const graph::ConstraintDefinition& c : catalog.constraints()) {
    if (!c.dependent || c.validating) continue;
    ElementType& element = elements[element_name_of(catalog, c)];
    element.is_closed |= c.kind == ConstraintKind::kClosed;
    for (const graph::PropertyKeyId key : c.keys) {
      ElementType::Property& property = element.properties[catalog.property_key_name(key)];
      property.is_required |= c.kind == ConstraintKind::kExists;
      if (c.kind == ConstraintKind::kPropertyType) property.type = c.property_type;
    }
    if (!graph::requires_label(c.kind)) continue;
    const std::string& label = catalog.label_name(c.shape.tokens[0]);
    if (c.kind == ConstraintKind::kImpliedLabel) element.implied_labels.insert(label);
    else if (c.kind == ConstraintKind::kSourceLabel) element.source_label = label;
    else element.target_label = label;
  }
  return elements;
}

std::vector<graph::ConstraintDefinition> independent_constraints(const graph::Catalog& catalog) {
  std::vector<graph::ConstraintDefinition> constraints = graph::proven_constraints(catalog);
  std::erase_if(constraints, [&](const graph::ConstraintDefinition& c) {
    return c.dependent || (c.entity == EntityKind::kNode && catalog.schema(c.entity, c.label_or_type) != nullptr &&
                           c.name == graph::primary_constraint(catalog, c.label_or_type));
  });
  return constraints;
}

std::string element_text(const ElementName& name, const ElementTypes& all) {
  const ElementType& element = all.at(name);
  std::string body = reference_text(name, all);
  if (!element.implied_labels.empty()) {
    body += " :" + absl::StrJoin(element.implied_labels, "&",
                                 [](std::string* out, const std::string& label) { *out += quoted_name(label); });
  }
  if (!element.properties.empty()) {
    const auto declaration = [](std::string* out, const auto& property) {
      *out += quoted_name(property.first) + " :: " + declared_type_text(property.second);
    };
    body += " {" + absl::StrJoin(element.properties, ", ", declaration) + "}";
  }
  if (element.is_closed) body += " CLOSED";
  if (name.first == EntityKind::kNode) return "(" + body + ")";
  return fmt::format("({})-[{}]->({})", reference_text({EntityKind::kNode, element.source_label}, all), body,
                     reference_text({EntityKind::kNode, element.target_label}, all));
}

std::string graph_type_text(const graph::Catalog& catalog) {
  const ElementTypes elements = element_types(catalog);
  std::vector<std::string> lines;
  for (const auto& [name, element] : elements) lines.push_back(element_text(name, elements));
  std::vector<graph::ConstraintDefinition> constraints = independent_constraints(catalog);
  std::ranges::stable_sort(constraints, {}, [&](const graph::ConstraintDefinition& c) {
    ElementName name = element_name_of(catalog, c);
    const bool is_identifying = elements.contains(name);
    return std::pair(!is_identifying, std::move(name));
  });
  for (const graph::ConstraintDefinition& c : constraints)
    lines.push_back(constraint_in_graph_type(catalog, c, elements));
  return lines.empty() ? "{}" : "{\n  " + absl::StrJoin(lines, ",\n  ") + "\n}";
}

}  // namespace graft::cypher
