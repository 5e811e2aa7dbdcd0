#pragma once

// The rules that one node or relationship must obey, as far as the catalog alone decides them. Transactions enforce
// these rules, and the importer applies them to its rows before it stores any. Any thread.

#include <absl/algorithm/container.h>

#include <algorithm>
#include <span>

#include "base/error_detail.h"
#include "graph/catalog/catalog_data.h"
#include "graph/catalog/schema_check.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/catalog/shape_rules.h"
#include "graph/pages/btree.h"

namespace graft::graph {

// The limit on the encoded values of an index entry. The entity's id follows them in the tree's key.
inline constexpr size_t kMaxIndexKeyBytes = kMaxTreeKeyBytes - sizeof(uint64_t);

// Checks a value against the typed schemas and type constraints of the entity's labels or type, and converts the value
// to its field's type. A label, type or key that the catalog does not know is given as kNoToken.
inline Status check_property_rules(const CatalogData& catalog, EntityKind kind, std::span<const uint32_t> tokens,
                                   PropertyKeyId key, const std::string& name, Value* value) {
  size_t schemas = 0;
  bool declared = false;
  for (uint32_t token : tokens) {
    if (const LabelSchema* schema = catalog.schema(kind, token)) {
      ++schemas;
      for (const SchemaField& field : schema->fields) {
        if (field.name != name) continue;
        declared = true;
        GRAFT_TRY(fit_field(field, value));
      }
    }
    for (const ConstraintDefinition* c : catalog.lookup().constraints_on(kind, token)) {
      if (c->kind != ConstraintKind::kPropertyType || !absl::c_linear_search(c->keys, key)) continue;
      if (!conforms(c->property_type, *value))
        return Error{ErrorCode::kConstraintViolation,
                     "Property `" + name + "` must be " + c->property_type + " (constraint `" + shown_name(*c) +
                         "`), not " + to_text(*value),
                     ErrorDetail::kPropertyType};
    }
  }
  if (schemas != 0 && schemas == tokens.size() && !declared) {
    const std::string& owner = kind == EntityKind::kNode ? catalog.label_name(tokens[0]) : catalog.type_name(tokens[0]);
    return Error{ErrorCode::kConstraintViolation,
                 "`" + owner + "` has no field `" + name + "` in its schema. `" + owner +
                     "` is a typed label, which allows only the fields that were declared for it. "
                     "Add the field with db.alterLabelAddFields, or use another label."};
  }
  return {};
}

// `start_has` and `end_has` tell whether that node has the label of a given name.
template <class StartHas, class EndHas>
Status check_end_labels(const CatalogData& catalog, const LabelSchema& schema, StartHas start_has, EndHas end_has) {
  if (schema.end_labels.empty()) return {};
  for (const auto& [from, to] : schema.end_labels)
    if (start_has(from) && end_has(to)) return {};
  return Error{ErrorCode::kConstraintViolation,
               "Relationship type `" + catalog.type_name(schema.label_or_type) +
                   "` does not join nodes with these labels (its schema lists the pairs)"};
}

// Calls `check` with each property that a constraint or a typed schema requires of the label or type, until it fails.
template <class Check>
Status check_required_keys(const CatalogData& catalog, EntityKind kind, uint32_t token, Check check) {
  for (const ConstraintDefinition* constraint : catalog.lookup().constraints_on(kind, token)) {
    if (constraint->kind != ConstraintKind::kExists && constraint->kind != ConstraintKind::kKey) continue;
    for (const PropertyKeyId key : constraint->keys) GRAFT_TRY(check(key));
  }
  if (const LabelSchema* schema = catalog.schema(kind, token))
    for (const SchemaField& field : schema->fields)
      if (!field.optional) GRAFT_TRY(check(catalog.property_key(field.name).value_or(kNoToken)));
  return {};
}

// Whether a kClosed rule lets an entity with these labels, or this type, have the property.
inline bool is_declared(const CatalogData& catalog, const ConstraintDefinition& closed,
                        std::span<const uint32_t> tokens, PropertyKeyId key) {
  return std::ranges::contains(closed.keys, key) || std::ranges::any_of(tokens, [&](uint32_t label) {
           return std::ranges::binary_search(catalog.lookup().shared_keys(closed), std::pair(label, key));
         });
}

// Whether a kClosed rule allows further properties to a node that also has this label.
inline bool shares_keys(const CatalogData& catalog, const ConstraintDefinition& rule, LabelId label) {
  return label != rule.label_or_type && std::ranges::binary_search(catalog.lookup().shared_keys(rule), label, {},
                                                                   &std::pair<LabelId, PropertyKeyId>::first);
}

}  // namespace graft::graph
