#pragma once

// Paths as rows. The column `path` is filled in later, on the client's member.

#include <string_view>
#include <vector>

#include "algorithms/paths.h"
#include "gds/selection.h"

namespace graft::cypher::gds {

inline constexpr std::string_view kPathColumns =
    "index, sourceNode, targetNode, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>, path :: PATH";

inline Value id_list(const Selection& selection, const std::vector<Node>& nodes) {
  graph::List ids;
  algorithms::reserve_room(&ids, nodes.size());
  WorkMeter::steps(nodes.size());
  for (const Node v : nodes) ids.push_back(selection.id(v));
  return Value::list(std::move(ids));
}

inline Row path_row(const Selection& selection, size_t index, const algorithms::Path& path) {
  graph::List costs;
  for (const double cost : path.costs) costs.push_back(Value::floating(cost));
  return {count_value(index), selection.id(path.nodes.front()), selection.id(path.nodes.back()),
          costs.back(),       id_list(selection, path.nodes),   Value::list(costs)};
}

}  // namespace graft::cypher::gds
