#pragma once

// Gives the texts of a variable column page their shortest form: chooses or trains a symbol table, compresses the
// values with that table, moves medium values out of pages of their own, and sets the borders of the parts.

#include <cstdint>

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

// Packing runs where commits are applied, so its costly steps are limited. Work beyond the limits is left undone.
struct PackingBudget {
  uint64_t trainings = 0;
  uint64_t long_value_bytes = 0;
  bool reads_stored_long_values = false;  // those in the page file, which may have to come from the disk
  // The part that packing has in freeing symbol tables (symbol_census.h).
  enum class Census : uint8_t {
    kNone,
    kAlongside,  // texts that need a new table begin a census, and each packed page advances the census
    kRepacking,  // the caller's census follows the packed pages, so an unseen table is older than the repacking
  };
  Census census = Census::kNone;
};

// Does nothing if the page is absent or fixed.
void pack_texts(storage::Fork& fork, const ColumnId& column, storage::PageNo no, PackingBudget* budget);

// The size of an entity's long value, or 0 if there is none or packing would leave it alone. Reads only the page map.
uint64_t packable_long_bytes(const storage::TableReader& long_values, uint64_t id);

}  // namespace graft::graph
