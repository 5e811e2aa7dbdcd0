#pragma once

// The only place that knows hnswlib: approximate nearest neighbours in memory (Malkov & Yashunin, "Efficient and robust
// approximate nearest neighbor search using hierarchical navigable small world graphs").

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "graph/search/search_options.h"

namespace graft::cypher {

// Equal vectors are one point of the graph: as many points they would fill one another's links, and cut off the rest.
// Searches may run concurrently; put and erase need exclusive access.
class HnswGraph {
 public:
  using Key = uint32_t;  // of a point; assigned by put, never reused

  explicit HnswGraph(const graph::VectorOptions& options);
  ~HnswGraph();
  HnswGraph(const HnswGraph&) = delete;
  HnswGraph& operator=(const HnswGraph&) = delete;

  // False: out of memory. The graph is then broken: it finds nothing, and has to be thrown away.
  bool put(uint64_t id, std::span<const float> vector, Key* key);
  void erase(uint64_t id, Key key);
  bool broken() const { return broken_; }
  // The accepted ids of about `count` nearest points, the nearest first; of many equal vectors the `count` lowest.
  // A larger count makes the first ones more accurate.
  std::vector<uint64_t> nearest(std::span<const float> vector, size_t count,
                                const std::function<bool(uint64_t id)>& accept) const;

  size_t vectors() const { return vectors_; }
  size_t live_points() const { return live_points_; }
  size_t erased_points() const { return erased_points_; }
  uint64_t bytes() const;

 private:
  struct Library;
  std::vector<float> point_of(std::span<const float> vector) const;

  graph::VectorOptions options_;
  std::unique_ptr<Library> library_;  // null: before the first put, or broken
  size_t vectors_ = 0, live_points_ = 0, erased_points_ = 0;
  bool broken_ = false;
};

}  // namespace graft::cypher
