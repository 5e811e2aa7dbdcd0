#pragma once

// Converts column pages (column.h) between their plain and packed forms.

#include <string>

#include "storage/types.h"

namespace graft::graph {

// Returns the shortest encoding of a plain or packed page, or an empty string if repacking would save too little.
std::string packed_column(storage::PageView page);

// The plain form of a packed page of a fixed type.
std::string unpacked_column(storage::PageView page);

}  // namespace graft::graph
