#pragma once

// Records, for each page number, which property keys have a column page. A page number uses one of two forms:
//
//   list, for one number:      the keys, ascending: u32 each
//   masks, for 32 numbers:     KeyMask, ascending by key

#include <absl/container/inlined_vector.h>

#include "graph/pages/layout.h"
#include "storage/page_batch.h"
#include "storage/store.h"

namespace graft::graph {

using ColumnKeys = absl::InlinedVector<PropertyKeyId, 64>;

// Returns the keys in ascending order.
ColumnKeys column_keys(const storage::PageReader& reader, uint32_t generation, EntityKind kind, storage::PageNo no);
// Adds the pages that column_keys() will read.
void add_column_keys(storage::PageBatch& batch, uint32_t generation, EntityKind kind, storage::PageNo no);

// Records that a key's column page has been made or erased. may_pack: a page number without keys so far may use masks.
void list_column(storage::Fork& fork, uint32_t generation, EntityKind kind, storage::PageNo no, PropertyKeyId key,
                 bool exists, bool may_pack);

}  // namespace graft::graph
