#pragma once

// TuGraph's functions on points, line strings and polygons (graph/value/geometry.h).

#include "cypher/functions/function_helpers.h"
#include "graph/value/geometry.h"

namespace graft::cypher {

void add_geometry_functions(FunctionTable& table);
graph::Value point_of_coordinates(QueryContext& context, Arguments args);  // point(x, y, srid)

// The least distance between two shapes with the same SRID; 0 if they touch or one lies in the other. On the earth it
// is in metres, on a sphere as for point.distance(), and edges are great circles.
double geometry_distance(QueryContext& context, const graph::Geometry& a, const graph::Geometry& b);

}  // namespace graft::cypher
