#include "graph/write/copied_rules.h"

#include <algorithm>

#include "graph/catalog/shape_rules.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

bool is_violation(const Status& status) {
  return !status.ok() && status.error().code == ErrorCode::kConstraintViolation;
}

// The name of the constraint that enforces the schema's primary key, or "" if there is none.
std::string primary_key_name(const CatalogData& catalog, const LabelSchema& schema) {
  if (schema.entity != EntityKind::kNode || schema.primary.empty()) return {};
  std::string name = primary_constraint(catalog, schema.label_or_type);
  return catalog.constraint(name) != nullptr ? name : std::string();
}

}  // namespace

Status copy_indexes(const CatalogData& source, GraphTransaction& target) {
  for (ConstraintDefinition constraint : source.constraints()) {
    if (is_shape_rule(constraint.kind) || awaits_shared_proof(constraint)) continue;
    constraint.proof = {};
    constraint.backing_index = kNoToken;
    constraint.validating = false;
    GRAFT_TRY(target.create_constraint(std::move(constraint)));
  }
  for (IndexDefinition index : source.indexes()) {
    if (index.state == IndexState::kFailed || target.view().catalog_data().index(index.name) != nullptr) continue;
    if (const ConstraintDefinition* owner = source.constraint(index.name); owner && awaits_shared_proof(*owner))
      continue;
    index.state = IndexState::kOnline;
    index.failure.clear();
    GRAFT_TRY(target.create_index(std::move(index)));
  }
  return {};
}

// A rule that is created as validating is not checked against the data.
Status copy_shape_rules(const CatalogData& source, GraphTransaction& target) {
  for (ConstraintDefinition rule : source.constraints()) {
    if (!is_shape_rule(rule.kind) || rule.validating) continue;
    const SchemaTask check{.kind = SchemaTask::Kind::kCheckConstraint, .constraint = rule.name};
    rule.proof = {};
    rule.validating = true;
    GRAFT_TRY(target.create_constraint(std::move(rule)));
    GRAFT_TRY(target.finish_check(check));
  }
  return {};
}

UnprovenRules::UnprovenRules(const CatalogData& source, GraphTransaction& target) : target_(target) {
  const CatalogData& copied = target.view().catalog_data();
  const auto is_populating = [](const IndexDefinition* index) {
    return index != nullptr && index->state == IndexState::kPopulating;
  };
  for (const ConstraintDefinition& c : source.constraints()) {
    if ((c.validating || is_populating(source.index(c.backing_index))) && copied.constraint(c.name) != nullptr)
      rules_.push_back({c.name, true});
  }
  for (const IndexDefinition& index : source.indexes()) {
    const auto owns = [&](const ConstraintDefinition& c) { return c.backing_index == index.id; };
    if (is_populating(&index) && std::ranges::none_of(source.constraints(), owns) &&
        copied.index(index.name) != nullptr)
      rules_.push_back({index.name, false});
  }
}

Status UnprovenRules::drop(const Rule& rule) {
  return rule.is_constraint ? target_.drop_constraint(rule.name) : target_.drop_index(rule.name);
}

Status UnprovenRules::create_checked(absl::FunctionRef<Status()> create) {
  GRAFT_TRY(create());
  return target_.check_constraints();
}

// An error does not identify the violated rule, so test this rule with all other unproven rules dropped.
Result<bool> UnprovenRules::violates(const Rule& rule, absl::FunctionRef<Status()> create) {
  const GraphTransaction::Savepoint before = target_.savepoint();
  for (const Rule& other : rules_)
    if (&other != &rule) GRAFT_TRY(drop(other));
  const bool violated = is_violation(create_checked(create));
  target_.rollback_to(before);
  return violated;
}

Status UnprovenRules::admit(absl::FunctionRef<Status()> create) {
  if (rules_.empty()) return create();
  const GraphTransaction::Savepoint before = target_.savepoint();
  if (Status created = create_checked(create); !is_violation(created)) return created;
  target_.rollback_to(before);
  std::vector<Rule> kept, broken;
  for (const Rule& rule : rules_) {
    GRAFT_TRY_ASSIGN(const bool violated, violates(rule, create));
    (violated ? broken : kept).push_back(rule);
  }
  for (const Rule& rule : broken) GRAFT_TRY(drop(rule));
  rules_ = std::move(kept);
  return create_checked(create);
}

// Creates an empty schema in the validating state and then alters it, because neither step checks existing data.
// copy_indexes() has already created the primary key.
Status copy_schema(const CatalogData& source, const LabelSchema& schema, GraphTransaction& target) {
  if (primary_key_name(source, schema) != primary_key_name(target.view().catalog_data(), schema)) return {};
  GRAFT_TRY(
      target.create_label_schema({.entity = schema.entity, .label_or_type = schema.label_or_type, .validating = true}));
  LabelSchema finished = schema;
  finished.validating = false;
  return target.alter_label_schema(std::move(finished));
}

Result<uint64_t> copy_schema_if_it_fits(const CatalogData& source, const LabelSchema& schema, uint64_t from,
                                        uint64_t max_entities, GraphTransaction& target) {
  const GraphTransaction::Savepoint before = target.savepoint();
  GRAFT_TRY(copy_schema(source, schema, target));
  if (target.view().catalog().schema(schema.entity, schema.label_or_type) == nullptr) return kNoId;
  const SchemaTask check{
      .kind = SchemaTask::Kind::kCheckSchema, .entity = schema.entity, .label_or_type = schema.label_or_type};
  Result<uint64_t> next = target.check_existing(check, from, max_entities);
  if (next.ok() && *next == kNoId) return kNoId;
  target.rollback_to(before);
  if (next.ok() || next.error().code != ErrorCode::kConstraintCreationFailed) return next;
  if (const std::string key = primary_key_name(source, schema); !key.empty()) GRAFT_TRY(target.drop_constraint(key));
  return kNoId;
}

}  // namespace graft::graph
