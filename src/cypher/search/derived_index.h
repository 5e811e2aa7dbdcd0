#pragma once

// The in-memory search structure of one vector index (ADR 0024). A DerivedIndex need not match the graph version that a
// search reads. For each block of 256 ids it remembers a VectorBlock, which is the count and checksum of the vectors. A
// search covers the blocks that are equal in the reader's version, and the caller scans the remaining blocks.

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <utility>
#include <vector>

#include "cypher/search/hnsw.h"
#include "cypher/search/nearest_vectors.h"
#include "cypher/search/vector_quantizer.h"
#include "env/processors.h"
#include "graph/search/vector_pages.h"

namespace graft::cypher {

// Pairs of a block's number and its summary, in ascending order of numbers.
using VectorBlocks = std::vector<std::pair<uint64_t, graph::VectorBlock>>;

// Describes the contents of a vector index in one version of the graph.
struct IndexedVectors {
  graph::VectorBlock total;
  std::function<VectorBlocks()> blocks;
};

// The vectors of one block in some version. An empty block has no ids.
struct BlockOfVectors {
  uint64_t number = 0;
  graph::VectorBlock content;
  std::vector<uint64_t> ids;  // ascending
  std::vector<std::vector<float>> vectors;
};

// The callbacks through which a search reads its graph version. Both may throw. They run under the index's lock, so
// they must be quick.
struct VectorProbe {
  std::span<const float> query;
  std::function<bool(uint64_t id)> accepts;                // whether the entity may be a hit
  std::function<std::optional<float>(uint64_t id)> score;  // the exact score of the stored vector
  // The walk's effort is that of a search for this many hits. 0: compares the codes of all accepted entities instead.
  size_t depth = 0;
};

// search() and differences() are thread-safe. All other calls belong to one thread, the builder.
class DerivedIndex {
 public:
  // centre: see VectorQuantizer. Vectors with another number of dimensions are left out.
  DerivedIndex(const graph::VectorOptions& options, std::vector<float> centre);

  // Adds hits to `nearest`, which must be empty. Returns the numbers of the blocks that the caller still has to scan.
  std::vector<uint64_t> search(const IndexedVectors& version, const VectorProbe& probe, NearestVectors* nearest) const;
  // Returns the blocks that differ between this index and the version, each with the version's summary.
  VectorBlocks differences(const IndexedVectors& version) const;

  // Returns the number of vectors that are new. Throws if memory runs out; the index must then be discarded.
  size_t update(const BlockOfVectors& block, env::Processors* processors);
  // Makes room for this many points at once; growing later copies the graph.
  void reserve(size_t points);
  uint64_t vectors() const { return total_.count; }
  uint64_t vectors_in(uint64_t block) const;
  size_t points() const { return graph_.linked(); }
  // Counts the graph's points whose vectors were deleted. Searches still navigate through these points.
  size_t dead_points() const { return points() - live_points_; }
  uint64_t bytes_per_vector() const;
  uint64_t bytes() const { return std::max<uint64_t>(points(), vectors()) * bytes_per_vector(); }

  void save(RecordWriter* out) const;
  // Fails with kInvalidArgument and a reason if the file cannot be used.
  static Result<std::unique_ptr<DerivedIndex>> load(RecordReader* in, const graph::VectorOptions& options,
                                                    uint64_t most_bytes);

 private:
  using Point = HnswGraph::Point;
  static constexpr Point kNoPoint = UINT32_MAX;  // marks a vector with the wrong number of dimensions

  // Vectors with equal codes share one point of the graph. Separate points would use all their links on each other and
  // become disconnected from the rest.
  struct Entry {
    Point point;
    uint64_t hash;  // of the vector
    uint64_t id;
    auto operator<=>(const Entry&) const = default;
  };
  struct Block {
    graph::VectorBlock content;
    std::vector<Entry> entries;  // by id
  };
  class Search;

  std::shared_lock<std::shared_mutex> lock_shared() const;
  std::unique_lock<std::shared_mutex> lock_exclusive();
  VectorBlocks differences_locked(const IndexedVectors& version) const;
  Point point_of(std::span<const float> vector);
  void link_placed(env::Processors* processors);
  void replace_block(uint64_t number, Block block);
  bool has_entries(Point point) const;
  bool load_block(ByteReader& in);

  const graph::VectorOptions options_;
  const VectorQuantizer quantizer_;
  absl::flat_hash_map<uint64_t, Point> by_code_;  // keyed by the code's hash; only the builder uses it
  size_t live_points_ = 0;                        // builder only

  // A shared_mutex alone would let overlapping searches keep the builder out for ever.
  mutable std::mutex turn_;
  mutable std::shared_mutex mutex_;  // guards the fields below; the builder reads them without locking
  HnswGraph graph_;
  absl::btree_map<uint64_t, Block> blocks_;
  absl::btree_set<Entry> entries_;  // the entries of all blocks, except those with kNoPoint
  graph::VectorBlock total_;
  bool broken_ = false;  // an update threw an exception, so the index is inconsistent
};

}  // namespace graft::cypher
