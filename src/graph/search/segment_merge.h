#pragma once

// Merging keeps the number of segments small and removes deleted texts. Eight neighbouring segments of similar size are
// merged, so a word is rewritten once each time the index grows eightfold. A segment is also rewritten when two thirds
// of it are deleted. Writes do the merging in small steps. Searches use a merge's output only when it is complete.

#include <cstdint>

#include "graph/search/packed_text.h"
#include "storage/store.h"

namespace graft::graph {

// One unit of merge work is one posting, or this many bytes.
inline constexpr size_t kBytesPerMergeWork = 16;

uint32_t free_segment_slot(const TextManifest& manifest);

// Starts the merges that are due, and does about `work` units of merging, smallest merge first.
void merge_segments(storage::Fork& fork, const FieldPages& pages, uint64_t work, TextManifest* manifest);

// Records the deletion of a text in the segments that contain it. A segment without remaining texts becomes garbage.
void delete_from_segments(uint64_t serial, uint64_t size, TextManifest* manifest);

void erase_garbage(storage::Fork& fork, const FieldPages& pages, uint64_t max_pages, TextManifest* manifest);

}  // namespace graft::graph
