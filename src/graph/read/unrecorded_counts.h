#pragma once

// The stored counts of a view's whole graph, including the data that the view hides. Asking for them adds nothing to
// the transaction's read set, so they may decide how a statement is answered, but never the answer itself.

#include <cstdint>

#include "graph/read/view.h"

namespace graft::graph {

class UnrecordedCounts {
 public:
  explicit UnrecordedCounts(const GraphView& view) : view_(view.everything()) {}

  uint64_t nodes() const { return view_.meta().node_count; }
  uint64_t nodes(LabelId label) const;
  uint64_t relationships() const { return view_.meta().relationship_count; }
  uint64_t relationships(TypeId type) const;
  // Relationships of `type` whose start (kOutgoing) or end (kIncoming) has `label`.
  uint64_t relationships(LabelId label, TypeId type, Direction direction) const;
  uint64_t entities(EntityKind kind, uint32_t label_or_type) const;  // kNoToken: all entities of the kind
  uint64_t index_entries(IndexId index) const;
  uint64_t index_distinct(IndexId index) const;  // an estimate

 private:
  uint64_t counter(LocalTable table, storage::PageNo page_no, uint32_t index) const;

  const GraphView& view_;
};

}  // namespace graft::graph
