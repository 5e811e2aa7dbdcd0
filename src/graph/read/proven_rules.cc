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
  const auto index = catalog.indexes().find(constraint.backing_index);
  return index == catalog.indexes().end() || !is_being_built(*index);
}

bool is_proven(const Catalog& catalog, const IndexDefinition& index) {
  if (is_being_built(index)) return !index.unique && !is_pair_unique(index);
  // A key constraint is still being checked after its index, which has the same name, has been built.
  const auto owner = catalog.constraints().find(std::string_view(index.name));
  return owner == catalog.constraints().end() || owner->backing_index != index.id || !owner->validating;
}

std::vector<ConstraintDefinition> proven_constraints(const Catalog& catalog) {
  std::vector<ConstraintDefinition> proven(catalog.constraints().begin(), catalog.constraints().end());
  std::erase_if(proven, [&](const ConstraintDefinition& constraint) { return !is_proven(catalog, constraint); });
  return proven;
}

}  // namespace graft::graph
