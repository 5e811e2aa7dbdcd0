#pragma once

// Follows the labels of a past version's nodes through the later commits (read/later_labels.h).

#include <memory>

#include <absl/functional/function_ref.h>

#include "graph/history/history_table.h"
#include "graph/read/later_labels.h"

namespace graft::graph {

struct LabelTrail {
  TxId through = 0;  // at first the past's own commit
  std::shared_ptr<const LaterLabels> labels = std::make_shared<const LaterLabels>();
};

// Takes time in proportion to the commits after trail.through, which must be in the window of `present`. Both views
// hide nothing. check: gets the memory of the labels now and then; its error ends the work.
Result<LabelTrail> follow_labels(LabelTrail trail, const GraphView& past, const GraphView& present,
                                 absl::FunctionRef<Status(uint64_t bytes)> check);

// The same for a snapshot, which may be older than the history. Takes time in proportion to the blocks of nodes, and to
// the history if nodes have been deleted since.
Result<std::shared_ptr<const LaterLabels>> compare_labels(const GraphView& snapshot, const GraphView& present,
                                                          absl::FunctionRef<Status(uint64_t bytes)> check);

}  // namespace graft::graph
