#pragma once

// A byte array equals the list of its numbers, but the two have different index keys. A seek has to try both.

#include <memory>
#include <vector>

#include "graph/read/view.h"

namespace graft::graph {

// The list that equals a byte array, or the byte array that equals a list. Null if there is none.
Value other_stored_form(const Value& value);

// For constraints, an empty byte array and the empty list are different keys, as in Neo4j and in earlier releases.
enum class EmptyForms : uint8_t { kEqual, kDifferent };

// Like GraphView::index_seek, but finds each value in both forms. Entries with the same values are in the order of ids.
std::unique_ptr<NodeCursor> seek_equal(const GraphView& view, IndexId index, const std::vector<Value>& values,
                                       EmptyForms empty = EmptyForms::kEqual);

}  // namespace graft::graph
