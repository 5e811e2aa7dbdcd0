#pragma once

#include <string>
#include <utility>
#include <vector>

#include "graph/value/value.h"
#include "storage/store.h"

namespace graft::graph {

// Entity ids of one column page, each with its value. At least one; no nulls.
using ColumnValues = std::vector<std::pair<uint64_t, Value>>;

struct EncodedCell {
  uint32_t slot;
  std::string encoded;  // empty: a long value that is already in its page
};

// Writes a column page (column.h) that does not exist yet, with the values and the cells of other slots.
void write_column_page(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                       const ColumnValues& values, const std::vector<EncodedCell>& cells);

}  // namespace graft::graph
