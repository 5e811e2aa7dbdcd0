#pragma once

// The boxes in which a point index has to search. An area across the date line has a box on each side. Values of the
// wrong type give no box, since the predicate is null for them.

#include <vector>

#include "graph/search/term_search.h"

namespace graft::cypher {

// Returns boxes that cover every point p with point.withinBBox(p, lower_left, upper_right).
std::vector<graph::PointBox> boxes_between(const graph::Value& lower_left, const graph::Value& upper_right);
// Returns boxes that cover every point p with point.distance(p, centre) <= radius.
std::vector<graph::PointBox> boxes_around(const graph::Value& centre, const graph::Value& radius);

}  // namespace graft::cypher
