// ALTER CURRENT GRAPH TYPE: computes the wanted constraints, and replaces those that differ.

#include <algorithm>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "cypher/executor/commands/graph_type.h"
#include "cypher/functions/entities.h"
#include "cypher/procedures/schema_text.h"
#include "graph/access/access_rights.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/write/indexing/constraint_text.h"

namespace graft::cypher {
namespace {

using graph::ConstraintDefinition;
using graph::ConstraintKind;
using graph::EntityKind;

[[noreturn]] void refuse_graph_type(ErrorDetail detail, std::string message) {
  throw_error({ErrorCode::kSyntax, std::move(message), detail});
}

// For errors that have one status for nodes and another for relationships.
[[noreturn]] void refuse_element(const ElementName& name, ErrorDetail of_node, ErrorDetail of_relationship,
                                 std::string_view problem) {
  const bool is_node = name.first == EntityKind::kNode;
  refuse_graph_type(
      is_node ? of_node : of_relationship,
      fmt::format("The {} element type `{}` {}.", is_node ? "node" : "relationship", name.second, problem));
}

[[noreturn]] void refuse_unknown_element(const ElementName& name) {
  refuse_element(name, ErrorDetail::kUnknownElementType, ErrorDetail::kUnknownElementType, "does not exist");
}

class GraphTypeChange {
 public:
  GraphTypeChange(QueryContext& context, const GraphTypeCommand& command) : context_(context), command_(command) {}

  void run(DefinitionOf definition_of) {
    check_rights();
    check_settled();
    if (command_.verb != Verb::kSet) {
      elements_ = element_types(catalog());
      wanted_ = independent_constraints(catalog());
    }
    for (const auto& [name, element] : command_.elements) change_element(name, element);
    for (const std::string& name : command_.dropped_constraints) drop_named(name);
    for (const CreateConstraintCommand* constraint : command_.constraints) add_named(definition_of(*constraint));
    check_elements();
    for (const ConstraintDefinition& constraint : wanted_) check_independent(catalog(), constraint, elements_);
    for (const auto& [name, element] : elements_) add_dependents(name, element);
    replace_difference();
  }

 private:
  using Verb = GraphTypeCommand::Verb;
  const graph::Catalog& catalog() const { return context_.view().catalog(); }
  uint32_t make(LateToken::Kind kind, const std::string& name) { return LateToken(kind, name).make(context_); }

  // As in Neo4j, the privileges depend on the command, and not on the difference that it makes.
  void check_rights() const {
    if (const graph::AccessRights* rights = context_.options().procedure_context.rights) {
      if (command_.verb != Verb::kDrop) unwrap(rights->check_schema(graph::PrivilegeAction::kCreateConstraint));
      if (command_.verb != Verb::kAdd) unwrap(rights->check_schema(graph::PrivilegeAction::kDropConstraint));
    }
    if (context_.view().restriction() != nullptr) {
      throw_error(ErrorCode::kForbidden,
                  "Only a user who may read the whole graph can change its graph type, because the check of existing "
                  "data would reveal hidden data.");
    }
  }

  void check_settled() const {
    for (const ConstraintDefinition& c : catalog().constraints()) {
      if (graph::is_proven(catalog(), c)) continue;
      throw_error(ErrorCode::kConstraintCreationFailed,
                  fmt::format("The constraint `{}` is still being checked against existing data. Change the graph "
                              "type when that has ended.",
                              graph::shown_name(c)));
    }
  }

  void change_element(const ElementName& name, const ElementType& element) {
    const auto present = elements_.find(name);
    if (command_.verb == Verb::kAdd && present != elements_.end()) {
      refuse_element(name, ErrorDetail::kNodeTypeExists, ErrorDetail::kRelationshipTypeExists,
                     "already exists in the graph type. Change it with ALTER CURRENT GRAPH TYPE ALTER");
    }
    if ((command_.verb == Verb::kAlter || command_.verb == Verb::kDrop) && present == elements_.end())
      refuse_unknown_element(name);
    if (command_.verb != Verb::kDrop) {
      if (element == ElementType())
        refuse_element(name, ErrorDetail::kEmptyNodeType, ErrorDetail::kEmptyRelationshipType,
                       "has no effect. It must require a label, or define at least one property type");
      elements_[name] = element;
      return;
    }
    if (element != ElementType() && element != present->second) {
      refuse_element(name, ErrorDetail::kNodeTypeDiffers, ErrorDetail::kRelationshipTypeDiffers,
                     "is different to the one in the query. It is " + element_text(name, elements_));
    }
    elements_.erase(present);
  }

  void drop_named(const std::string& name) {
    if (std::erase_if(wanted_, [&](const ConstraintDefinition& c) { return c.name == name; }) != 0) return;
    // This fails, and says why: the constraint is unknown, or belongs to an element type or a typed schema.
    if (std::ranges::count(command_.dropped_constraints, name) == 1) unwrap(context_.writer().drop_constraint(name));
  }

  void check_compatible(const ConstraintDefinition& constraint, const ConstraintDefinition& other) const {
    const bool has_same_name = !constraint.name.empty() && other.name == constraint.name;
    if (graph::same_rule(other, constraint) && (has_same_name || constraint.name.empty()))
      throw_error({ErrorCode::kEquivalentRuleExists,
                   "An equivalent constraint already exists, '" + constraint_text(catalog(), other) + "'.",
                   ErrorDetail::kOfConstraint});
    if (has_same_name)
      throw_error(ErrorCode::kConstraintNameTaken, "There already exists a constraint called '" + other.name + "'.");
    ConstraintDefinition alike = constraint;  // key and uniqueness constraints exclude each other
    if (graph::needs_index(alike.kind) && graph::needs_index(other.kind)) alike.kind = other.kind;
    if (graph::same_target(other, alike))
      throw_error(ErrorCode::kConstraintAlreadyExists,
                  "Constraint already exists: " + constraint_text(catalog(), other));
  }

  void add_named(ConstraintDefinition constraint) {
    for (const ConstraintDefinition& other : wanted_) check_compatible(constraint, other);
    // The primary key of a typed schema stays, although it is no part of the graph type.
    if (constraint.entity == EntityKind::kNode &&
        catalog().schema(constraint.entity, constraint.label_or_type) != nullptr) {
      const std::string primary_key = graph::primary_constraint(catalog(), constraint.label_or_type);
      for (const ConstraintDefinition& other : catalog().constraints())
        if (other.name == primary_key) check_compatible(constraint, other);
    }
    const graph::IndexDefinition* index = catalog().index(constraint.name);
    if (index != nullptr &&
        !std::ranges::contains(catalog().constraints(), index->id, &ConstraintDefinition::backing_index))
      throw_error(ErrorCode::kIndexNameTaken, "There already exists an index called '" + index->name + "'.");
    wanted_.push_back(std::move(constraint));
  }

  void check_elements() const {
    const bool drops = command_.verb == Verb::kDrop;
    for (const ElementName& name : command_.references)
      if (!elements_.contains(name) && !(drops && command_.elements.contains(name))) refuse_unknown_element(name);
    for (const auto& [name, element] : elements_) {
      for (const std::string& label : element.implied_labels) {
        if (elements_.contains({EntityKind::kNode, label}))
          refuse_graph_type(ErrorDetail::kIdentifyingAndImplied,
                            fmt::format("The label `{}` is defined as both identifying and implied.", label));
      }
      for (const std::string& label : {element.source_label, element.target_label}) {
        if (drops && command_.elements.contains({EntityKind::kNode, label}))
          refuse_element({EntityKind::kNode, label}, ErrorDetail::kNodeTypeInUse, {},
                         "is referenced in " + element_text(name, elements_) + ", and cannot be dropped");
      }
    }
  }

  void add_dependents(const ElementName& name, const ElementType& element) {
    const uint32_t token = make(name.first == EntityKind::kNode ? LateToken::kLabel : LateToken::kType, name.second);
    const auto add = [&](ConstraintKind kind, std::vector<graph::PropertyKeyId> keys) -> ConstraintDefinition& {
      return wanted_.emplace_back(ConstraintDefinition{
          .kind = kind, .entity = name.first, .label_or_type = token, .keys = std::move(keys), .dependent = true});
    };
    const auto require_label = [&](ConstraintKind kind, const std::string& label) {
      if (!label.empty()) add(kind, {}).shape.tokens = {make(LateToken::kLabel, label)};
    };
    for (const std::string& label : element.implied_labels) require_label(ConstraintKind::kImpliedLabel, label);
    require_label(ConstraintKind::kSourceLabel, element.source_label);
    require_label(ConstraintKind::kTargetLabel, element.target_label);
    std::vector<graph::PropertyKeyId> keys;
    for (const auto& [key, property] : element.properties) {
      keys.push_back(make(LateToken::kPropertyKey, key));
      if (property.is_required) add(ConstraintKind::kExists, {keys.back()});
      if (!property.type.empty()) add(ConstraintKind::kPropertyType, {keys.back()}).property_type = property.type;
    }
    if (element.is_closed) add(ConstraintKind::kClosed, std::move(keys)).shape.shared_keys = keys_beside(name);
  }

  // A closed node may have the properties that its other labels declare. They are part of the rule, so that the rule is
  // proven again when a declaration goes.
  std::vector<std::pair<graph::LabelId, graph::PropertyKeyId>> keys_beside(const ElementName& closed) {
    std::vector<std::pair<graph::LabelId, graph::PropertyKeyId>> shared;
    for (const auto& [name, element] : elements_) {
      if (closed.first != EntityKind::kNode || name.first != EntityKind::kNode || name == closed) continue;
      WorkMeter::steps(element.properties.size());
      for (const auto& [key, property] : element.properties) {
        const graph::LabelId label = make(LateToken::kLabel, name.second);
        shared.emplace_back(label, make(LateToken::kPropertyKey, key));
      }
    }
    std::ranges::sort(shared);
    return shared;
  }

  void replace_difference() {
    std::vector<ConstraintDefinition> present = independent_constraints(catalog());
    std::ranges::copy_if(catalog().constraints(), std::back_inserter(present), &ConstraintDefinition::dependent);
    std::vector<std::string> dropped;
    for (const ConstraintDefinition& old : present) {
      WorkMeter::steps(wanted_.size());
      const auto kept = std::ranges::find_if(wanted_, [&](const ConstraintDefinition& c) {
        return graph::same_rule(old, c) && (c.name.empty() || c.name == old.name);
      });
      if (kept == wanted_.end()) dropped.push_back(old.name);
      else wanted_.erase(kept);
    }
    unwrap(context_.writer().replace_constraints(dropped, std::move(wanted_)));
  }

  QueryContext& context_;
  const GraphTypeCommand& command_;
  ElementTypes elements_;
  std::vector<ConstraintDefinition> wanted_;
};

}  // namespace

void check_independent(const graph::Catalog& catalog, const ConstraintDefinition& constraint,
                       const ElementTypes& elements) {
  if (constraint.kind != ConstraintKind::kExists && constraint.kind != ConstraintKind::kPropertyType) return;
  const uint32_t token = constraint.label_or_type;
  const ElementName name(constraint.entity,
                         constraint.entity == EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token));
  if (!elements.contains(name)) return;
  refuse_element(name, ErrorDetail::kConstraintOnNodeType, ErrorDetail::kConstraintOnRelationshipType,
                 fmt::format("cannot have an independent constraint on the existence or the type of `{}`. Declare that "
                             "property in the element type",
                             catalog.property_key_name(constraint.keys[0])));
}

void alter_graph_type(QueryContext& context, const GraphTypeCommand& command, DefinitionOf definition_of) {
  GraphTypeChange(context, command).run(definition_of);
}

}  // namespace graft::cypher
