#pragma once

#include <string>

#include "graph/catalog/catalog_data.h"

namespace graft::graph {

// The key constraint that enforces a schema's primary field.
inline std::string primary_constraint(const Catalog& catalog, LabelId label) {
  return "primary_key_" + catalog.label_name(label);
}

Error creation_failed(const CatalogData& catalog, const ConstraintDefinition& c, const std::string& why);

}  // namespace graft::graph
