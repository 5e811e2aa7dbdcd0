#pragma once

// The indexes, constraints and typed schemas that a commit added and removed. An altered object is in both lists.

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

// Encodes the differences between two catalogs, or returns "" if there are none. Progress in building or validating an
// object is not a difference. With `by_options`, a change of an index's options counts as a difference.
std::string encode_schema_changes(const CatalogData& before, const CatalogData& after, bool by_options);
std::optional<SchemaChanges> decode_schema_changes(std::string_view bytes);

}  // namespace graft::graph
