#include "graph/read/proven_rules.h"

#include <algorithm>

#include "graph/read/pair_unique.h"

namespace graft::graph {
namespace {

bool is_being_built(const IndexDefinition& index) {
  return index.state == IndexState::kPopulating && index.failure != kUnbuiltInPast;
}

}  // namespace

bool is_proven(const Catalog& catalog, const ConstraintDefinition& constraint) {
  if (constraint.validating) return false;
  const std::vector<IndexDefinition>& indexes = catalog.indexes();
  const auto index = std::ranges::lower_bound(indexes, constraint.backing_index, {}, &IndexDefinition::id);
  return index == indexes.end() || index->id != constraint.backing_index || !is_being_built(*index);
}

bool is_proven(const Catalog& catalog, const IndexDefinition& index) {
  if (is_being_built(index)) return !index.unique && !is_pair_unique(index);
  // A key constraint is still being checked after its index, which has the same name, has been built.
  const std::vector<ConstraintDefinition>& constraints = catalog.constraints();
  const auto owner = std::ranges::lower_bound(constraints, index.name, {}, &ConstraintDefinition::name);
  return owner == constraints.end() || owner->backing_index != index.id || !owner->validating;
}

std::vector<ConstraintDefinition> proven_constraints(const Catalog& catalog) {
  std::vector<ConstraintDefinition> proven = catalog.constraints();
  std::erase_if(proven, [&](const ConstraintDefinition& constraint) { return !is_proven(catalog, constraint); });
  return proven;
}

}  // namespace graft::graph
