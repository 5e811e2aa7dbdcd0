// ALTER CURRENT GRAPH TYPE: computes the wanted constraints, and replaces those that differ.

#include <algorithm>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include "base/checksum.h"
#include "base/error_detail.h"
#include "cypher/executor/commands/graph_type.h"
#include "cypher/functions/entities.h"
#include "cypher/procedures/schema_text.h"
#include "graph/access/access_rights.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/proven_rules.h"
#include "graph/read/stored_format.h"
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

// Only constraints with the same subject can be equal, or exclude each other.
using Subject = std::tuple<EntityKind, uint32_t, std::vector<graph::PropertyKeyId>>;
Subject subject_of(const ConstraintDefinition& rule) { return {rule.entity, rule.label_or_type, rule.keys}; }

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
    drop_named();
    for (size_t i = 0; i < wanted_.size(); ++i) note_wanted(i);
    for (const CreateConstraintCommand* constraint : command_.constraints) add_named(definition_of(*constraint));
    check_elements();
    for (const ConstraintDefinition& constraint : wanted_) check_independent(catalog(), constraint, elements_);
    for (const auto& [name, element] : elements_) add_dependents(name, element);
    share_keys_among_closed();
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

  void drop_named() {
    absl::flat_hash_set<std::string_view> names(command_.dropped_constraints.begin(),
                                                command_.dropped_constraints.end());
    std::erase_if(wanted_, [&](const ConstraintDefinition& c) { return names.erase(c.name) != 0; });
    // This fails, and says why: the constraint is unknown, or belongs to an element type or a typed schema.
    for (const std::string& name : command_.dropped_constraints)
      if (names.contains(name)) unwrap(context_.writer().drop_constraint(name));
  }

  void note_wanted(size_t position) {
    wanted_by_subject_[subject_of(wanted_[position])].push_back(position);
    if (!wanted_[position].name.empty()) wanted_by_name_.emplace(wanted_[position].name, position);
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
      throw_error({ErrorCode::kConstraintAlreadyExists,
                   "Constraint already exists: " + constraint_text(catalog(), other),
                   graph::same_rule(other, constraint) ? ErrorDetail::kEquivalentConstraint : ErrorDetail::kNone});
  }

  void add_named(ConstraintDefinition constraint) {
    if (const auto namesake = wanted_by_name_.find(constraint.name); namesake != wanted_by_name_.end())
      check_compatible(constraint, wanted_[namesake->second]);
    for (const size_t other : wanted_by_subject_[subject_of(constraint)]) check_compatible(constraint, wanted_[other]);
    // The primary key of a typed schema stays, although it is no part of the graph type.
    if (constraint.entity == EntityKind::kNode &&
        catalog().schema(constraint.entity, constraint.label_or_type) != nullptr) {
      const std::string primary_key = graph::primary_constraint(catalog(), constraint.label_or_type);
      const auto other = catalog().constraints().find(std::string_view(primary_key));
      if (other != catalog().constraints().end()) check_compatible(constraint, *other);
    }
    const graph::IndexDefinition* index = catalog().index(constraint.name);
    // A constraint's index has the constraint's name.
    if (index != nullptr && !catalog().constraints().contains(std::string_view(index->name)))
      throw_error(ErrorCode::kIndexNameTaken, "There already exists an index called '" + index->name + "'.");
    wanted_.push_back(std::move(constraint));
    note_wanted(wanted_.size() - 1);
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
    if (name.first == EntityKind::kNode)
      for (const graph::PropertyKeyId key : keys) declared_keys_.emplace_back(token, key);
    if (element.is_closed) add(ConstraintKind::kClosed, std::move(keys));
  }

  // A closed node may have the properties that its other labels declare. They are part of the rule, so that the rule is
  // proven again when a declaration goes. The first rule stores them for all, and so has to be added first.
  void share_keys_among_closed() {
    std::vector<ConstraintDefinition*> closed;
    for (ConstraintDefinition& rule : wanted_)
      if (rule.kind == ConstraintKind::kClosed && rule.entity == EntityKind::kNode) closed.push_back(&rule);
    std::ranges::sort(declared_keys_);
    if (closed.size() > 1 && !declared_keys_.empty() &&
        graph::may_write_format(context_.view().unrecorded(), graph::kFormatWithSharedKeysHash)) {
      const auto bytes = std::as_bytes(std::span(declared_keys_));
      const uint64_t hash = checksum64({reinterpret_cast<const char*>(bytes.data()), bytes.size()}) | 1;  // never 0
      for (ConstraintDefinition* rule : closed) rule->shape.shared_keys_hash = hash;
      closed.front()->shape.shared_keys = std::move(declared_keys_);
      return;
    }
    for (ConstraintDefinition* rule : closed) {
      WorkMeter::steps(declared_keys_.size());
      std::ranges::copy_if(declared_keys_, std::back_inserter(rule->shape.shared_keys),
                           [&](const auto& declared) { return declared.first != rule->label_or_type; });
    }
  }

  void replace_difference() {
    const std::vector<ConstraintDefinition> independent = independent_constraints(catalog());
    std::vector<const ConstraintDefinition*> present;
    for (const ConstraintDefinition& rule : independent) present.push_back(&rule);
    for (const ConstraintDefinition& rule : catalog().constraints())
      if (rule.dependent) present.push_back(&rule);
    absl::flat_hash_map<Subject, std::vector<const ConstraintDefinition*>> unwanted;
    for (const ConstraintDefinition* rule : present) unwanted[subject_of(*rule)].push_back(rule);

    std::vector<ConstraintDefinition> added;
    for (ConstraintDefinition& rule : wanted_) {
      std::vector<const ConstraintDefinition*>& similar = unwanted[subject_of(rule)];
      WorkMeter::steps(1 + similar.size());
      const auto kept = std::ranges::find_if(similar, [&](const ConstraintDefinition* old) {
        return graph::same_rule(*old, rule) && (rule.name.empty() || rule.name == old->name);
      });
      if (kept == similar.end()) added.push_back(std::move(rule));
      else similar.erase(kept);
    }
    std::vector<std::string> dropped;
    for (const ConstraintDefinition* rule : present)
      if (std::ranges::contains(unwanted[subject_of(*rule)], rule)) dropped.push_back(rule->name);
    unwrap(context_.writer().replace_constraints(dropped, std::move(added)));
  }

  QueryContext& context_;
  const GraphTypeCommand& command_;
  ElementTypes elements_;
  std::vector<ConstraintDefinition> wanted_;
  // The positions of the independent constraints in wanted_.
  absl::flat_hash_map<Subject, std::vector<size_t>> wanted_by_subject_;
  absl::flat_hash_map<std::string, size_t> wanted_by_name_;
  std::vector<std::pair<graph::LabelId, graph::PropertyKeyId>> declared_keys_;  // by all node element types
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
