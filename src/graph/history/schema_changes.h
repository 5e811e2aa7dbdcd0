#pragma once

// The indexes, constraints and typed schemas that a commit added and removed. One that it altered is in both lists.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/catalog/catalog_data.h"

namespace graft::graph {

struct SchemaObjects {
  std::vector<IndexDefinition> indexes;
  std::vector<ConstraintDefinition> constraints;
  std::vector<LabelSchema> schemas;
};

struct SchemaChanges {
  SchemaObjects added, removed;
};

// Empty if there are none. The progress of building or validating an object is no change. by_options: indexes
// that differ only in their options are different ones.
std::string encode_schema_changes(const CatalogData& before, const CatalogData& after, bool by_options);
std::optional<SchemaChanges> decode_schema_changes(std::string_view bytes);

}  // namespace graft::graph
