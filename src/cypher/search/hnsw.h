#pragma once

// The only place that knows hnswlib: approximate nearest neighbours in memory (Malkov & Yashunin, "Efficient and robust
// approximate nearest neighbor search using hierarchical navigable small world graphs").
//
// A point is added in three steps: place, choose_links, link. The second is most of the work and only reads, so it runs
// on several threads and beside searches, and the graph does not depend on the number of threads.

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "cypher/search/record_file.h"
#include "cypher/search/vector_quantizer.h"

namespace graft::cypher {

// Points are never removed. If a call that changes the graph throws (memory has run out), the graph is unusable.
class HnswGraph {
 public:
  using Point = uint32_t;                             // numbered from 0 in the order of place()
  using Neighbour = std::pair<double, Point>;         // with its distance
  using Links = std::vector<std::vector<Neighbour>>;  // by layer
  static constexpr size_t kMaxPoints = INT32_MAX;

  // The quantizer outlives the graph.
  HnswGraph(const VectorQuantizer& quantizer, const graph::VectorOptions& options);
  ~HnswGraph();
  HnswGraph(const HnswGraph&) = delete;
  HnswGraph& operator=(const HnswGraph&) = delete;

  size_t placed() const;
  size_t linked() const { return linked_; }
  size_t capacity() const;
  size_t bytes_per_point() const;
  std::string_view code(Point point) const;

  // Needs exclusive access.
  void reserve(size_t points);
  // Needs capacity. May run beside searches, which cannot reach the point yet.
  Point place(std::string_view code);
  // For a placed point: among the linked ones, and those placed before it.
  Links choose_links(Point point) const;
  // Links the first point that is only placed. Needs exclusive access.
  void link(const Links& links);

  // How many candidates a search examines; more make the first ones more accurate. It ends between the two bounds when
  // it has gone well beyond the distance of the `wanted` nearest. So data with much the same distance between all
  // points, which needs more candidates, gets more.
  struct Effort {
    size_t wanted, least, most;  // 0 < wanted <= least <= most; least < most needs distances that are not negative
  };
  // The candidates, the nearest first. Fewer than effort.least only if no more can be reached.
  std::vector<Neighbour> nearest(std::string_view code, const Effort& effort) const;

  void save(RecordWriter* out) const;
  // Into an empty graph with capacity for the points. False: the records are no graph.
  bool load(RecordReader* in, size_t points);

 private:
  struct Library;
  Point place_at(std::string_view code, int level);
  Point descend(const char* code, int to_layer) const;
  std::vector<Neighbour> search_layer(const char* code, Point entry, int layer, const Effort& effort) const;
  void count_as_linked();
  bool load_point(ByteReader& in, size_t points);
  bool links_stay_in_layers() const;

  const VectorQuantizer& quantizer_;
  const std::unique_ptr<Library> library_;
  size_t linked_ = 0;
};

}  // namespace graft::cypher
