#pragma once

// The index in memory that makes the searches of one vector index fast (ADR 0024). It may be behind, ahead of or
// unrelated to the version that a search reads, since it knows the VectorBlock (count and sum) of each block of 256 ids
// that it holds: it answers for the blocks that are the same in that version, and leaves the others to the caller.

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

using VectorBlocks = std::vector<std::pair<uint64_t, graph::VectorBlock>>;  // by number, ascending

// What a version of the graph has in a vector index.
struct IndexedVectors {
  graph::VectorBlock total;
  std::function<VectorBlocks()> blocks;
};

// The vectors of one block in some version. None: the block is empty.
struct BlockOfVectors {
  uint64_t number = 0;
  graph::VectorBlock content;
  std::vector<uint64_t> ids;  // ascending
  std::vector<std::vector<float>> vectors;
};

// How a search reads its version. Both functions may throw.
struct VectorProbe {
  std::span<const float> query;
  std::function<bool(uint64_t id)> accepts;                // visible, and passes the filter
  std::function<std::optional<float>(uint64_t id)> score;  // of the stored vector
};

// search() and differences() are thread-safe. All other calls belong to one thread, the builder.
class DerivedIndex {
 public:
  // centre: see VectorQuantizer. Vectors with another number of dimensions are left out.
  DerivedIndex(const graph::VectorOptions& options, std::vector<float> centre);

  // Adds hits to `nearest`, which is empty. Returns the blocks of the version that it has not searched.
  std::vector<uint64_t> search(const IndexedVectors& version, const VectorProbe& probe, NearestVectors* nearest) const;
  // The blocks that are not the same here, with their content in the version.
  VectorBlocks differences(const IndexedVectors& version) const;

  // Returns the number of vectors that are new. Throws if memory runs out; the index must then be discarded.
  size_t update(const BlockOfVectors& block, env::Processors* processors);
  // Makes room for this many points at once; growing later copies the graph.
  void reserve(size_t points);
  uint64_t vectors() const { return total_.count; }
  uint64_t vectors_in(uint64_t block) const;
  size_t points() const { return graph_.linked(); }
  // Points of vectors that are gone. They go on guiding searches.
  size_t dead_points() const { return points() - live_points_; }
  uint64_t bytes_per_vector() const;
  uint64_t bytes() const { return std::max<uint64_t>(points(), vectors()) * bytes_per_vector(); }

  void save(RecordWriter* out) const;
  // kInvalidArgument says why the file is of no use.
  static Result<std::unique_ptr<DerivedIndex>> load(RecordReader* in, const graph::VectorOptions& options,
                                                    uint64_t most_bytes);

 private:
  using Point = HnswGraph::Point;
  static constexpr Point kNoPoint = UINT32_MAX;  // of a vector with another number of dimensions

  // Vectors with equal codes are one point: as many points they would fill one another's links and cut off the rest.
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
  absl::flat_hash_map<uint64_t, Point> by_code_;  // by its hash; builder only
  size_t live_points_ = 0;                        // builder only

  // A shared_mutex alone would let overlapping searches keep the builder out for ever.
  mutable std::mutex turn_;
  mutable std::shared_mutex mutex_;  // for all below; the builder reads without it
  HnswGraph graph_;
  absl::btree_map<uint64_t, Block> blocks_;
  absl::btree_set<Entry> entries_;  // of all blocks, without kNoPoint
  graph::VectorBlock total_;
  bool broken_ = false;  // a change has thrown
};

}  // namespace graft::cypher
