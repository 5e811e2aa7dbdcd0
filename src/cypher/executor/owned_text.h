#pragma once

#include "cypher/expression/column.h"

namespace graft::cypher {

// The memory of the computed or decompressed strings in the rows from `first` on. Adjacent repeats share one text.
inline size_t owned_text_bytes(const Column& column, uint32_t first) {
  if (!column.owns_text()) return 0;
  size_t bytes = 0;
  for (uint32_t row = first; row < column.size(); ++row) {
    if (row == first || column.words()[row] != column.words()[row - 1])
      bytes += graph::word_string(column.words()[row]).size();
  }
  return bytes;
}

}  // namespace graft::cypher
