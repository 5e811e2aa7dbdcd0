#pragma once

// Hash tables for finding a catalog's indexes, constraints and schemas by label, type or property key, so that the cost
// of a write does not grow with the size of the schema. The tables point into the catalog, which updates them at
// each change. Lists keep the catalog's order.

#include <array>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "graph/catalog/catalog_data.h"

namespace graft::graph {

class SchemaLookup {
 public:
  using Indexes = std::span<const IndexDefinition* const>;
  using Constraints = std::span<const ConstraintDefinition* const>;

  explicit SchemaLookup(const CatalogData& catalog);

  enum Step : int8_t { kAdded = 1, kRemoved = -1 };
  void update(const IndexDefinition& index, Step step);
  void update(const ConstraintDefinition& constraint, Step step);
  void update(const LabelSchema& schema, Step step);

  const IndexDefinition* index(std::string_view name) const { return find(index_by_name_, name); }
  const LabelSchema* schema(EntityKind entity, uint32_t token) const { return find(schemas_, Token(entity, token)); }

  Indexes indexes_of_kind(IndexKind kind) const { return list(indexes_by_kind_, kind); }
  Indexes indexes_on(EntityKind entity, uint32_t token) const { return list(indexes_by_token_, Token(entity, token)); }
  Indexes indexes_on(EntityKind entity, uint32_t token, PropertyKeyId key) const {
    return list(indexes_by_key_, TokenAndKey(entity, token, key));
  }
  Constraints constraints_on(EntityKind entity, uint32_t token) const {
    return list(constraints_by_token_, Token(entity, token));
  }
  // The rules about relationships of this type that belong to a label or to several types: degrees and cycles.
  Constraints constraints_over(TypeId type) const { return list(constraints_over_type_, type); }
  Constraints constraints_of_kind(ConstraintKind kind) const { return list(constraints_by_kind_, kind); }

  Constraints validating_constraints() const { return validating_constraints_; }
  // The properties that a kClosed rule allows to a node with further labels, sorted.
  std::span<const std::pair<LabelId, PropertyKeyId>> shared_keys(const ConstraintDefinition& closed) const;

  bool is_indexed(EntityKind entity, PropertyKeyId key) const {
    return key < key_uses_.size() && key_uses_[key].by_indexes[static_cast<size_t>(entity)] != 0;
  }
  bool is_constrained(EntityKind entity, PropertyKeyId key) const {
    return key < key_uses_.size() && key_uses_[key].by_constraints[static_cast<size_t>(entity)] != 0;
  }
  // Whether a type constraint or a schema may refuse or convert a value.
  bool checks_values(EntityKind entity) const { return checks_values_[static_cast<size_t>(entity)] != 0; }
  // Whether a constraint or a schema may demand a property.
  bool checks_presence(EntityKind entity) const { return checks_presence_[static_cast<size_t>(entity)] != 0; }
  // Whether a change of such an entity may break a rule that is checked at the commit.
  bool checks_at_commit(EntityKind entity) const { return checks_at_commit_[static_cast<size_t>(entity)] != 0; }
  bool has_closed(EntityKind entity) const { return closed_[static_cast<size_t>(entity)] != 0; }
  bool has_minimums() const { return minimums_ != 0; }

  std::vector<SchemaTask> tasks() const;  // see schema_tasks

 private:
  using Token = std::pair<EntityKind, uint32_t>;  // a label or type
  using TokenAndKey = std::tuple<EntityKind, uint32_t, PropertyKeyId>;
  using CountByEntityKind = std::array<int32_t, 2>;
  struct KeyUses {
    CountByEntityKind by_indexes{}, by_constraints{};
  };

  template <class Map, class Key>
  static typename Map::mapped_type find(const Map& map, const Key& key) {
    const auto found = map.find(key);
    return found == map.end() ? nullptr : found->second;
  }
  template <class Map, class Key>
  static std::span<const typename Map::mapped_type::value_type> list(const Map& map, const Key& key) {
    const auto found = map.find(key);
    if (found == map.end()) return {};
    return found->second;
  }
  void count_use(PropertyKeyId key, CountByEntityKind KeyUses::* by, EntityKind entity, Step step);

  const CatalogData& catalog_;
  absl::flat_hash_map<std::string_view, const IndexDefinition*> index_by_name_;
  absl::flat_hash_map<Token, const LabelSchema*> schemas_;
  absl::flat_hash_map<IndexKind, std::vector<const IndexDefinition*>> indexes_by_kind_;
  absl::flat_hash_map<Token, std::vector<const IndexDefinition*>> indexes_by_token_;
  absl::flat_hash_map<TokenAndKey, std::vector<const IndexDefinition*>> indexes_by_key_;
  absl::flat_hash_map<Token, std::vector<const ConstraintDefinition*>> constraints_by_token_;
  absl::flat_hash_map<TypeId, std::vector<const ConstraintDefinition*>> constraints_over_type_;
  absl::flat_hash_map<ConstraintKind, std::vector<const ConstraintDefinition*>> constraints_by_kind_;
  absl::flat_hash_map<uint64_t, std::vector<const ConstraintDefinition*>> holders_of_shared_keys_;  // by their hash
  std::vector<const IndexDefinition*> populating_indexes_;
  std::vector<const ConstraintDefinition*> validating_constraints_;
  std::vector<const LabelSchema*> validating_schemas_;
  std::vector<KeyUses> key_uses_;  // by property key
  CountByEntityKind checks_values_{}, checks_presence_{}, checks_at_commit_{}, closed_{};
  int32_t minimums_ = 0;
};

}  // namespace graft::graph
