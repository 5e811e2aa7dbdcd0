#pragma once

// Finds the latest labels of the nodes in a past version, so that access rules can be applied to those labels too
// (read/later_labels.h).

#include <memory>

#include <absl/functional/function_ref.h>

#include "graph/history/history_table.h"
#include "graph/read/later_labels.h"

namespace graft::graph {

struct LabelTrail {
  TxId through = 0;  // the last commit that `labels` reflects; initially the past version's commit
  std::shared_ptr<const LaterLabels> labels = std::make_shared<const LaterLabels>();
};

// Updates the trail with the commits after trail.through, which must be in the history window of `present`. The time is
// proportional to the size of those commits. Both views must be unrestricted. `check` is called periodically with the
// bytes in use, and aborts the work by returning an error.
Result<LabelTrail> follow_labels(LabelTrail trail, const GraphView& past, const GraphView& present,
                                 absl::FunctionRef<Status(uint64_t bytes)> check);

// Like follow_labels(), but for a snapshot, which may be older than the history. Compares all node blocks, and also
// scans the history if nodes were deleted after the snapshot.
Result<std::shared_ptr<const LaterLabels>> compare_labels(const GraphView& snapshot, const GraphView& present,
                                                          absl::FunctionRef<Status(uint64_t bytes)> check);

}  // namespace graft::graph
