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

SchemaObjects unproven_rules(const CatalogData& catalog);

struct SchemaChanges {
  SchemaObjects added, removed;
};

// Encodes the differences between two catalogs, or returns "" if there are none. All members must derive the same
// record, so the cluster's format decides whether an index's options count, and whether a rule counts before its proof.
std::string encode_schema_changes(const CatalogData& before, const CatalogData& after, uint8_t format);
std::optional<SchemaChanges> decode_schema_changes(std::string_view bytes);

}  // namespace graft::graph
