#pragma once

// Finds the embeddings of many entities in their pages, without copying them.

#include <span>
#include <vector>

#include "graph/read/view.h"
#include "graph/value/number_array.h"

namespace graft::graph {

// Sets (*out)[i] to the numbers of the property of ids[i], or to an empty array if the reader sees no such property.
// Returns false if a value is neither a packed list nor a VECTOR. The arrays are valid while the pages stay unchanged.
bool read_numbers(const GraphView& view, EntityKind kind, PropertyKeyId key, std::span<const uint64_t> ids,
                  std::vector<NumberArray>* out);

}  // namespace graft::graph
