#include "graph/catalog/schema_lookup.h"

#include <algorithm>

#include <absl/container/flat_hash_set.h>

#include "graph/catalog/shape_rules.h"
#include "graph/pages/layout.h"

namespace graft::graph {
namespace {

// A definition may name a label or key twice, so a second step in the same direction does nothing.
template <class T>
void update_list(std::vector<const T*>& list, const T& item, SchemaLookup::Step step) {
  const auto place =
      std::ranges::lower_bound(list, &item, [](const T* a, const T* b) { return CatalogOrder()(*a, *b); });
  const bool is_listed = place != list.end() && *place == &item;
  if (step == SchemaLookup::kAdded && !is_listed) list.insert(place, &item);
  if (step == SchemaLookup::kRemoved && is_listed) list.erase(place);
}

}  // namespace

SchemaLookup::SchemaLookup(const CatalogData& catalog) : catalog_(catalog) {
  index_by_name_.reserve(catalog.indexes().size());
  indexes_by_key_.reserve(catalog.indexes().size());
  for (const IndexDefinition& index : catalog.indexes()) update(index, kAdded);
  for (const ConstraintDefinition& constraint : catalog.constraints()) update(constraint, kAdded);
  for (const LabelSchema& schema : catalog.schemas()) update(schema, kAdded);
}

void SchemaLookup::count_use(PropertyKeyId key, CountByEntityKind KeyUses::* by, EntityKind entity, Step step) {
  if (key >= kMaxPropertyKeys) return;  // no property has such a key
  if (key >= key_uses_.size()) key_uses_.resize(size_t{key} + 1);
  (key_uses_[key].*by)[static_cast<size_t>(entity)] += step;
}

void SchemaLookup::update(const IndexDefinition& index, Step step) {
  if (step == kAdded) index_by_name_.emplace(index.name, &index);
  else index_by_name_.erase(index.name);
  update_list(indexes_by_kind_[index.kind], index, step);
  for (const uint32_t token : index.labels_or_types) {
    update_list(indexes_by_token_[Token(index.entity, token)], index, step);
    for (const PropertyKeyId key : index.keys)
      update_list(indexes_by_key_[TokenAndKey(index.entity, token, key)], index, step);
  }
  for (const PropertyKeyId key : index.keys) count_use(key, &KeyUses::by_indexes, index.entity, step);
  if (index.state == IndexState::kPopulating) update_list(populating_indexes_, index, step);
}

void SchemaLookup::update(const ConstraintDefinition& constraint, Step step) {
  using enum ConstraintKind;
  const ConstraintKind kind = constraint.kind;
  update_list(constraints_by_kind_[kind], constraint, step);
  if (kind != kAcyclic)
    update_list(constraints_by_token_[Token(constraint.entity, constraint.label_or_type)], constraint, step);
  if (kind == kDegree || kind == kAcyclic)
    for (const TypeId type : constraint.shape.tokens) update_list(constraints_over_type_[type], constraint, step);
  if (constraint.shape.shared_keys_hash != 0 && !constraint.shape.shared_keys.empty())
    update_list(holders_of_shared_keys_[constraint.shape.shared_keys_hash], constraint, step);
  if (constraint.validating) update_list(validating_constraints_, constraint, step);
  for (const PropertyKeyId key : constraint.keys) count_use(key, &KeyUses::by_constraints, constraint.entity, step);

  const auto entity = static_cast<size_t>(constraint.entity);
  const bool demands_property = kind == kExists || kind == kKey;
  if (kind == kPropertyType) checks_values_[entity] += step;
  if (demands_property) checks_presence_[entity] += step;
  if (demands_property || is_shape_rule(kind)) checks_at_commit_[entity] += step;
  // These rules also depend on entities of the other kind.
  if (requires_label(kind) || kind == kDegree) checks_at_commit_[1 - entity] += step;
  if (kind == kClosed) closed_[entity] += step;
  if (is_minimum(constraint)) minimums_ += step;
}

void SchemaLookup::update(const LabelSchema& schema, Step step) {
  if (step == kAdded) schemas_.emplace(CatalogOrder::key(schema), &schema);
  else schemas_.erase(CatalogOrder::key(schema));
  if (schema.validating) update_list(validating_schemas_, schema, step);
  for (CountByEntityKind* count : {&checks_values_, &checks_presence_, &checks_at_commit_})
    (*count)[static_cast<size_t>(schema.entity)] += step;
}

std::span<const std::pair<LabelId, PropertyKeyId>> SchemaLookup::shared_keys(const ConstraintDefinition& closed) const {
  if (closed.shape.shared_keys_hash == 0) return closed.shape.shared_keys;
  const Constraints holders = list(holders_of_shared_keys_, closed.shape.shared_keys_hash);
  if (holders.empty()) return {};
  return holders.front()->shape.shared_keys;
}

std::vector<SchemaTask> SchemaLookup::tasks() const {
  std::vector<SchemaTask> tasks;
  for (const IndexDefinition* index : populating_indexes_) {
    tasks.push_back({SchemaTask::Kind::kBuildIndex, index->id});
    const ConstraintDefinition* owner = catalog_.constraint(index->name);
    if (owner != nullptr && owner->backing_index == index->id) tasks.back().constraint = task_name_of(*owner);
  }
  absl::flat_hash_set<std::string_view> names;  // the rules of a shared proof have one task
  for (const ConstraintDefinition* rule : validating_constraints_) {
    if (!tasks.empty() && tasks.back().kind == SchemaTask::Kind::kCheckConstraint &&
        tasks.back().constraint == task_name_of(*rule))
      continue;
    if (names.insert(task_name_of(*rule)).second)
      tasks.push_back({SchemaTask::Kind::kCheckConstraint, kNoToken, task_name_of(*rule)});
  }
  for (const LabelSchema* schema : validating_schemas_)
    tasks.push_back({SchemaTask::Kind::kCheckSchema, kNoToken, {}, schema->entity, schema->label_or_type});
  return tasks;
}

}  // namespace graft::graph
