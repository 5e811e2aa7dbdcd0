#pragma once

// A rule exists from the commit that proves it for the existing data. Until then the catalog has the rule only as a
// build, which listings and the history leave out.

#include <string_view>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::graph {

// The IndexDefinition::failure of a populating index in a past version, if that index was online at the time.
inline constexpr std::string_view kUnbuiltInPast = "The index was dropped later, and is not built for a past moment.";

bool is_proven(const Catalog& catalog, const ConstraintDefinition& constraint);
bool is_proven(const Catalog& catalog, const IndexDefinition& index);  // true if the index enforces no rule
inline bool is_proven(const Catalog&, const LabelSchema& schema) { return !schema.validating; }

std::vector<ConstraintDefinition> proven_constraints(const Catalog& catalog);

}  // namespace graft::graph
