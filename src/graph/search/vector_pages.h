#pragma once

// The pages of a vector index. They hold no vectors (those are the entities' properties), but for each block of 256 ids
// the number of indexed vectors and the sum of a hash of each (id, vector). From these the owner of a derived index
// (see cypher/search/derived_index.h) can tell which blocks of a version differ from its own, whatever happened in
// between and on whichever member. The vector is the index's first key. Its other keys are filter keys, of which
// the pages know nothing.
//
//   page 0                 TreeHeader: entries and sum are those of the whole index
//   page 1 + (id >> 14)    64 x VectorBlock

#include <cstdint>
#include <optional>
#include <vector>

#include "base/checksum.h"
#include "graph/pages/stored_value.h"
#include "graph/read/view.h"
#include "graph/search/search_options.h"

namespace graft::graph {

inline constexpr uint32_t kVectorBlockBits = 8, kVectorBlocksPerPage = 64;

struct VectorBlock {
  Sum128 sum;
  uint64_t count = 0;
  bool operator==(const VectorBlock&) const = default;
};

constexpr uint64_t vector_block_of(uint64_t id) { return id >> kVectorBlockBits; }
constexpr storage::PageNo vector_page_of(uint64_t block) { return 1 + block / kVectorBlocksPerPage; }

// The vector in a property, for an index; nullopt if it cannot be indexed (not a list of the right number of finite
// numbers, or of length 0 where directions are compared).
std::optional<std::vector<float>> vector_of(const Value& value, const VectorOptions& options);
// The part of that test that concerns the sum of the squared coordinates.
bool has_indexable_length(double squares, const VectorOptions& options);
// The property of an entity of the index, as it lies in its page. Empty if the reader may not see the property.
StoredValue stored_vector(const GraphView& view, const IndexDefinition& index, uint64_t id);
Sum128 vector_item(IndexId index, uint64_t id, const std::vector<float>& vector);

// The sum and count of all blocks.
VectorBlock all_vectors(const GraphView& view, const IndexDefinition& index);
// Whether the entity has one of the index's labels or types.
bool is_in_vector_index(const GraphView& view, const IndexDefinition& index, uint64_t id);
// Calls visit(block, VectorBlock) for each block that has vectors, in order. Records in the read set that all were
// read.
void for_each_vector_block(const GraphView& view, const IndexDefinition& index,
                           const std::function<void(uint64_t block, const VectorBlock&)>& visit);
// The vectors of one block, in order of ids.
void read_vectors(const GraphView& view, const IndexDefinition& index, uint64_t block,
                  const std::function<void(uint64_t id, std::vector<float> vector)>& visit);

}  // namespace graft::graph
