#pragma once

#include "cypher/executor/neighbour_lists.h"
#include "cypher/expression/evaluator.h"
#include "cypher/plan/path_search.h"
#include "graph/read/neighbour_batch.h"

namespace graft::cypher {

// Lists the paths of a batch of rows together, one level of relationships at a time, so that the cache misses of the
// rows overlap. This pays where each row has few paths, as in trees. The pattern has one step, without conditions on
// the way.
class PathLevels {
 public:
  static constexpr uint32_t kMaxRows = 512;

  PathLevels(QueryContext& context, const PlanPathSearch& plan);

  // Returns false if the paths are too many or too long. The caller then searches row by row.
  bool search(const Batch& batch, std::span<const uint32_t> rows);
  size_t work() const { return hops_.size(); }

  bool has_paths() const { return next_ < order_.size(); }
  // Sets the ends and lengths of the next paths in `out`, and their input rows in `rows`. The input's order is kept.
  void next(Batch* out, std::vector<uint32_t>* rows);
  void clear() { order_.clear(); }

 private:
  struct Hop {
    graph::NodeId node = graph::kNoId;
    graph::RelationshipId relationship = graph::kNoId;
    uint32_t parent = 0;  // a position in hops_
    uint16_t row = 0, length = 0;
  };

  bool expand_level(const Batch& batch, size_t begin, size_t max_hops);
  bool is_on_path(uint32_t hop, graph::RelationshipId relationship) const;
  void sort_by_row(uint32_t rows);

  QueryContext& context_;
  const PlanPathSearch& plan_;
  const PathSegment& segment_;
  TypeList types_;
  graph::NeighbourBatch lists_;
  std::vector<Hop> hops_;  // level after level; each is the last hop of one path
  std::vector<graph::NodeId> frontier_;
  std::vector<uint32_t> order_, offsets_;
  size_t next_ = 0;
};

}  // namespace graft::cypher
