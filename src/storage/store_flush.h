#pragma once

// For a store that is being filled, and that nobody else uses yet. The calls block.

#include "storage/store.h"

namespace graft::storage {

// Makes the applied version durable.
Status write_checkpoint(Store& store, CheckpointMeta meta);

// Frees the memory of checkpointed pages. No fork may be open.
void release_all_clean_pages(Store& store);

// Writes the applied version under log index 0 and frees the memory of its pages. No fork may be open.
Status spill_pages(Store& store);

}  // namespace graft::storage
