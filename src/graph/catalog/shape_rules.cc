#include "graph/catalog/shape_rules.h"

#include <algorithm>
#include <set>

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "base/check.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/value/cypher_text.h"

namespace graft::graph {
namespace {

// -[:A|B]->
std::string arrow_text(const Catalog& catalog, const std::vector<TypeId>& types, Direction direction) {
  std::string names;
  for (const TypeId type : types) names += (names.empty() ? ":" : "|") + quoted_name(catalog.type_name(type));
  return fmt::format("{}-[{}]-{}", direction == Direction::kIncoming ? "<" : "", names,
                     direction == Direction::kOutgoing ? ">" : "");
}

std::string degree_text(const Catalog& catalog, const ConstraintDefinition& rule) {
  const RuleShape& shape = rule.shape;
  const bool is_lower_bound = shape.max == UINT64_MAX;
  const char* const comparison = is_lower_bound ? ">=" : shape.min == shape.max ? "=" : "<=";
  return fmt::format(
      "FOR (n:{}) REQUIRE COUNT {{ (n){}() }} {} {}", quoted_name(catalog.label_name(rule.label_or_type)),
      arrow_text(catalog, shape.tokens, shape.direction), comparison, is_lower_bound ? shape.min : shape.max);
}

}  // namespace

bool same_property_type(std::string_view a, std::string_view b) {
  const auto alternatives = [](std::string_view type) -> std::set<std::string> {
    return absl::StrSplit(std::string(type), " | ");
  };
  return a == b || alternatives(a) == alternatives(b);
}

bool same_target(const ConstraintDefinition& a, const ConstraintDefinition& b) {
  return a.kind == b.kind && a.entity == b.entity && a.label_or_type == b.label_or_type && a.keys == b.keys &&
         a.shape == b.shape;
}

bool same_rule(const ConstraintDefinition& a, const ConstraintDefinition& b) {
  return same_target(a, b) && same_property_type(a.property_type, b.property_type) && a.dependent == b.dependent;
}

std::vector<const ConstraintDefinition*> rules_of_proof(const CatalogData& catalog, std::string_view id) {
  std::vector<const ConstraintDefinition*> rules;
  for (const ConstraintDefinition* rule : catalog.lookup().validating_constraints())
    if (awaits_shared_proof(*rule) && rule->proof.id == id) rules.push_back(rule);
  return rules;
}

std::string requirement_text(const Catalog& catalog, const ConstraintDefinition& rule) {
  const RuleShape& shape = rule.shape;
  if (rule.kind == ConstraintKind::kDegree) return degree_text(catalog, rule);
  if (rule.kind == ConstraintKind::kUniquePair)
    return fmt::format("FOR (a){}(b) REQUIRE (a, b) IS UNIQUE",
                       arrow_text(catalog, {rule.label_or_type}, shape.direction));
  if (rule.kind == ConstraintKind::kAcyclic)
    return fmt::format("FOR p = (){}+() REQUIRE acyclic(p)", arrow_text(catalog, shape.tokens, Direction::kOutgoing));
  GRAFT_CHECK(rule.kind == ConstraintKind::kCondition);
  const std::string variable = cypher_name(shape.variable);
  if (rule.entity == EntityKind::kNode)
    return fmt::format("FOR ({}:{}) REQUIRE {}", variable, quoted_name(catalog.label_name(rule.label_or_type)),
                       shape.condition);
  return fmt::format("FOR ()-[{}:{}]-() REQUIRE {}", variable, quoted_name(catalog.type_name(rule.label_or_type)),
                     shape.condition);
}

// Each element type has a line, and the constraints follow them. A quoted name may span lines.
std::string add_elements_statement(std::string_view specification) {
  std::string elements;
  bool is_quoted = false;
  for (size_t at = 0, line = 0; at < specification.size(); ++at) {
    if (specification[at] == '`') is_quoted = !is_quoted;
    if (specification[at] != '\n' || is_quoted) continue;
    std::string_view text = specification.substr(line, at - line);
    line = at + 1;
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    if (text.starts_with("CONSTRAINT")) break;
    if (text.starts_with('('))
      elements.append(elements.empty() ? "" : ", ").append(text.substr(0, text.rfind(')') + 1));
  }
  return elements.empty() ? "" : "CYPHER 25 ALTER CURRENT GRAPH TYPE ADD {" + elements + "}";
}

}  // namespace graft::graph
