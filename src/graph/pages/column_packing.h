#pragma once

// Converts column pages (column.h) between their plain and packed forms.

#include <string>

#include "storage/types.h"

namespace graft::graph {

// The shortest form of a page in any form. Empty if that gains too little.
std::string packed_column(storage::PageView page);

// The plain form of a packed page of a fixed type.
std::string unpacked_column(storage::PageView page);

}  // namespace graft::graph
