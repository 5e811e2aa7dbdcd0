#pragma once

// Finds substrings in a text index and areas in a point index. The cursors return every match once, along with some
// other entities, so the caller has to check the values. An index without search terms (search_terms.h) answers from
// its tree, and returns many more of the other entities.

#include <memory>
#include <string_view>
#include <vector>

#include "graph/read/view.h"

namespace graft::graph {

// at_end: the string has to end with `part`.
std::unique_ptr<NodeCursor> substring_candidates(const GraphView& view, IndexId index, std::string_view part,
                                                 bool at_end);

struct PointBox {
  Point low, high;
};
// All corners have the same SRID. Returns null if all boxes are empty.
std::unique_ptr<NodeCursor> area_candidates(const GraphView& view, IndexId index, std::vector<PointBox> boxes);

}  // namespace graft::graph
