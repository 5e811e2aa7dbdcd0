#pragma once

// Keeps the segments of a field few, and free of deleted texts. Eight neighbours of about one size are merged, so a
// word is written once for each eightfold growth; a segment is rewritten when two thirds of it are deleted. Writes pay
// for that in steps. A merge's output is searched only once it is whole.

#include <cstdint>

#include "graph/search/packed_text.h"
#include "storage/store.h"

namespace graft::graph {

// The unit of work is a posting, or so many bytes.
inline constexpr size_t kBytesPerMergeWork = 16;

uint32_t free_segment_slot(const TextManifest& manifest);

// Begins the merges that are due, and does about that much work, on the smallest first.
void merge_segments(storage::Fork& fork, const FieldPages& pages, uint64_t work, TextManifest* manifest);

// Counts a deleted text in the segments that have it. One that has no other text becomes garbage.
void delete_from_segments(uint64_t serial, uint64_t size, TextManifest* manifest);

void erase_garbage(storage::Fork& fork, const FieldPages& pages, uint64_t max_pages, TextManifest* manifest);

}  // namespace graft::graph
