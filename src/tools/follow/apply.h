#pragma once

#include "tools/follow/batch.h"
#include "tools/follow/statements.h"

namespace graft::tools::follow {

struct ApplyOptions {
  std::set<std::string> unique_properties;  // by the users' constraints
  std::function<Status()> reshape;          // runs once the changing join rows are out of the graph
  bool links = true;                        // false if the caller will repair all relationships of the changed nodes
};

// Writes a batch in phases, so that the order of the changes within the batch does not matter. The same batch can be
// applied again after a rollback.
Status apply_batch(const Model& model, Batch& batch, const RunStatement& run, const ApplyOptions& options);

// Calls `commit`, and after a violated constraint once more with the unique properties, which rows may have swapped.
Status commit_despite_swaps(Client& graph, const std::function<Status(const ApplyOptions&)>& commit);

}  // namespace graft::tools::follow
