#include "graph/catalog/schema_lookup.h"

#include <algorithm>

#include "graph/catalog/shape_rules.h"
#include "graph/pages/layout.h"

namespace graft::graph {
namespace {

// A definition may name a label or key twice.
template <class T>
void append_once(const T* item, std::vector<const T*>* list) {
  if (list->empty() || list->back() != item) list->push_back(item);
}

}  // namespace

SchemaLookup::SchemaLookup(const CatalogData& catalog) {
  index_by_name_.reserve(catalog.indexes().size());
  indexes_by_key_.reserve(catalog.indexes().size());
  for (const IndexDefinition& index : catalog.indexes()) add(index);
  for (const ConstraintDefinition& constraint : catalog.constraints()) add(constraint);
  for (const LabelSchema& schema : catalog.schemas()) {
    schemas_.emplace(Token(schema.entity, schema.label_or_type), &schema);
    checks_values_[static_cast<size_t>(schema.entity)] = checks_presence_[static_cast<size_t>(schema.entity)] = true;
  }
  for (const size_t entity : {0u, 1u}) checks_at_commit_[entity] |= checks_presence_[entity];
  find_tasks(catalog);
}

void SchemaLookup::note_use(EntityKind entity, PropertyKeyId key, KeyUse use) {
  if (key >= kMaxPropertyKeys) return;  // no property has such a key
  if (key >= key_uses_.size()) key_uses_.resize(size_t{key} + 1);
  key_uses_[key] |= bit(entity, use);
}

void SchemaLookup::add(const IndexDefinition& index) {
  index_by_name_.emplace(index.name, &index);
  indexes_by_kind_[index.kind].push_back(&index);
  for (const uint32_t token : index.labels_or_types) {
    append_once(&index, &indexes_by_token_[Token(index.entity, token)]);
    for (const PropertyKeyId key : index.keys)
      append_once(&index, &indexes_by_key_[TokenAndKey(index.entity, token, key)]);
  }
  for (const PropertyKeyId key : index.keys) note_use(index.entity, key, kIndexed);
}

void SchemaLookup::add(const ConstraintDefinition& constraint) {
  const ConstraintKind kind = constraint.kind;
  constraints_by_kind_[kind].push_back(&constraint);
  if (kind != ConstraintKind::kAcyclic)
    constraints_by_token_[Token(constraint.entity, constraint.label_or_type)].push_back(&constraint);
  for (const PropertyKeyId key : constraint.keys) note_use(constraint.entity, key, kConstrained);
  const auto entity = static_cast<size_t>(constraint.entity);
  checks_values_[entity] |= kind == ConstraintKind::kPropertyType;
  checks_presence_[entity] |= kind == ConstraintKind::kExists || kind == ConstraintKind::kKey;
  checks_at_commit_[entity] |= is_shape_rule(kind);
  has_closed_[entity] |= kind == ConstraintKind::kClosed;
  has_minimums_ |= is_minimum(constraint);
  // These rules also depend on entities of the other kind.
  if (requires_label(kind) || kind == ConstraintKind::kDegree) checks_at_commit_ = {true, true};
  if (kind == ConstraintKind::kDegree || kind == ConstraintKind::kAcyclic)
    for (const TypeId type : constraint.shape.tokens) constraints_over_type_[type].push_back(&constraint);
}

void SchemaLookup::find_tasks(const CatalogData& catalog) {
  for (const IndexDefinition& index : catalog.indexes()) {
    if (index.state != IndexState::kPopulating) continue;
    SchemaTask task{SchemaTask::Kind::kBuildIndex, index.id};
    for (const ConstraintDefinition& c : catalog.constraints())
      if (c.backing_index == index.id) task.constraint = task_name_of(c);
    tasks_.push_back(std::move(task));
  }
  for (const ConstraintDefinition& c : catalog.constraints()) {
    if (!c.validating) continue;
    SchemaTask task{SchemaTask::Kind::kCheckConstraint, kNoToken, task_name_of(c)};
    if (!std::ranges::contains(tasks_, task)) tasks_.push_back(std::move(task));
  }
  for (const LabelSchema& s : catalog.schemas())
    if (s.validating) tasks_.push_back({SchemaTask::Kind::kCheckSchema, kNoToken, {}, s.entity, s.label_or_type});
}

}  // namespace graft::graph
