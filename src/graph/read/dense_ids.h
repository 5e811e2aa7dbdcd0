#pragma once

// A recovery or restore leaves a large gap in the ids (ADR 0003). Code that indexes an array by id, or steps through
// all ids, uses positions instead, which leave out such gaps. Without a gap, an id is its own position.

#include <cstdint>
#include <vector>

#include "graph/value/ids.h"

namespace graft::graph {

class GraphView;

inline constexpr uint64_t kIdGap = uint64_t{1} << 28;  // the ids that one recovery skips

class DenseIds {
 public:
  explicit DenseIds(uint64_t size = 0) : prefix_(size), size_(size) {}  // the ids below `size`
  // Covers whole blocks, and all entities below GraphView::id_limit. Reads about 20 pages for each gap.
  DenseIds(const GraphView& view, EntityKind entity);

  uint64_t size() const { return size_; }      // the number of positions
  uint64_t prefix() const { return prefix_; }  // the ids below this one are their own positions

  // Returns kNoId for an id that is not covered.
  uint64_t position_of(uint64_t id) const {
    if (id < prefix_) [[likely]]
      return id;
    for (const Run& run : runs_) {
      if (id - run.first_id < run.size) return run.first_position + (id - run.first_id);
    }
    return kNoId;
  }
  uint64_t id_at(uint64_t position) const { return position < prefix_ ? position : id_in_runs(position); }
  uint64_t positions_below(uint64_t id) const;

 private:
  struct Run {
    uint64_t first_id, first_position, size;
  };
  void append(uint64_t first_id, uint64_t size);
  uint64_t id_in_runs(uint64_t position) const;

  uint64_t prefix_ = 0, size_ = 0;
  std::vector<Run> runs_;  // after the prefix, ascending
};

}  // namespace graft::graph
