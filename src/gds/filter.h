#pragma once

// Conditions on a projection's nodes (n) and relationships (r), in a part of Cypher: labels, types, comparisons of
// numbers, AND, OR, XOR and NOT. kEverything accepts all. A missing value is NaN, not null. Throws QueryError.

#include <string_view>
#include <vector>

#include "gds/projection.h"

namespace graft::cypher::gds {

// `parameters` is a map. The result has a flag for each node, or for each position in the type's adjacency lists.
std::vector<bool> filter_nodes(const Projection& projection, std::string_view text, const Value& parameters);
std::vector<bool> filter_relationships(const Projection& projection, const ProjectedType& type, std::string_view text,
                                       const Value& parameters);

}  // namespace graft::cypher::gds
