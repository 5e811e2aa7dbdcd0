#pragma once

// Questions about constraints that their definitions alone answer. A shape rule is a constraint of a kind that has a
// RuleShape.

#include <string>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::graph {

class CatalogData;

inline constexpr uint8_t kFormatWithSharedKeysHash = 11;  // RuleShape::shared_keys_hash

inline bool is_shape_rule(ConstraintKind kind) { return kind >= ConstraintKind::kImpliedLabel; }
// Whether the rule's tokens are labels. Otherwise they are relationship types.
inline bool requires_label(ConstraintKind kind) {
  return kind >= ConstraintKind::kImpliedLabel && kind <= ConstraintKind::kTargetLabel;
}
inline bool needs_index(ConstraintKind kind) { return kind == ConstraintKind::kUnique || kind == ConstraintKind::kKey; }
inline bool is_minimum(const ConstraintDefinition& c) { return c.kind == ConstraintKind::kDegree && c.shape.min != 0; }

// Whether two property types, as texts, allow the same values. The order of a union does not matter.
bool same_property_type(std::string_view a, std::string_view b);
// Two constraints with the same target exclude each other. The same rule also has the same property type and role.
bool same_target(const ConstraintDefinition& a, const ConstraintDefinition& b);
bool same_rule(const ConstraintDefinition& a, const ConstraintDefinition& b);

inline bool awaits_shared_proof(const ConstraintDefinition& c) { return c.validating && !c.proof.id.empty(); }
// The SchemaTask::constraint of the tasks that prove this rule.
inline const std::string& task_name_of(const ConstraintDefinition& c) {
  return awaits_shared_proof(c) ? c.proof.id : c.name;
}
// The name that the rule's creator has chosen.
inline const std::string& shown_name(const ConstraintDefinition& c) {
  return c.proof.final_name.empty() ? c.name : c.proof.final_name;
}
// The rules that wait for this shared proof, in the catalog's order. They point into the catalog.
std::vector<const ConstraintDefinition*> rules_of_proof(const CatalogData& catalog, std::string_view id);

// "FOR ... REQUIRE ..." as CREATE CONSTRAINT takes it, for the kinds from kCondition on.
std::string requirement_text(const Catalog& catalog, const ConstraintDefinition& rule);

// For exports: the statement that adds the element types of a specification from SHOW CURRENT GRAPH TYPE, or "" if it
// has none. Its other constraints have statements of their own.
std::string add_elements_statement(std::string_view specification);

}  // namespace graft::graph
